package controlcmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/text"
)

// labelled is a text whose lines have a label in their first column, as in "moqmesh stream status".
type labelled struct{ strings.Builder }

// line adds a line, unless its value is "".
func (l *labelled) line(label, value string) {
	if value != "" {
		fmt.Fprintf(l, "%-8s %s\n", label, text.Printable(value))
	}
}

func streamAnswerText(v apitypes.StreamDiagnosis) string {
	var l labelled
	l.verdict(v.Answer)
	l.format(v.Encoder)
	if v.Verdict != apitypes.VerdictNoData || v.Viewers.Total+v.Viewers.Unverified > 0 {
		l.line("viewers", countsText(v.Viewers))
	}
	l.findings(v.Answer)
	return l.String()
}

func viewerAnswerText(v apitypes.ViewerDiagnosis) string {
	var l labelled
	l.verdict(v.Answer)
	if v.Verdict != apitypes.VerdictNoData {
		l.viewer(v.Viewer)
	}
	l.findings(v.Answer)
	return l.String()
}

func (l *labelled) verdict(a apitypes.Answer) {
	l.line("verdict", verdictText(a.Verdict, a.Place))
	l.line("", a.Summary)
	l.line("advice", a.Advice)
	period := a.From.Format(time.RFC3339) + " to " + a.To.Format(time.RFC3339)
	if a.ImpairedS > 0 {
		period += ", impaired for " + lengthText(a.ImpairedS)
	}
	l.line("period", period)
}

// findings adds each fault with its evidence, and any advice that has not been given yet.
func (l *labelled) findings(a apitypes.Answer) {
	advised := map[string]bool{a.Advice: true}
	for _, f := range a.Findings {
		fmt.Fprintf(l, "\n%s  %s for %s\n", f.From.Format(time.RFC3339), verdictText(apitypes.VerdictFault, f.Place), lengthText(f.ImpairedS))
		fmt.Fprintf(l, "  %s\n", text.Printable(f.Summary))
		for _, sentence := range f.Evidence {
			fmt.Fprintf(l, "  - %s\n", text.Printable(sentence))
		}
		if !advised[f.Advice] {
			advised[f.Advice] = true
			fmt.Fprintf(l, "  advice: %s\n", text.Printable(f.Advice))
		}
	}
	if a.More > 0 {
		fmt.Fprintf(l, "\nNot shown: %s.\n", text.Counted(int64(a.More), "shorter fault"))
	}
}

// format adds what an encoder sends, and its warnings. e may be nil.
func (l *labelled) format(e *evidence.Encoder) {
	if e == nil {
		return
	}
	parts := []string{e.Protocol}
	for _, track := range e.Tracks {
		parts = append(parts, trackText(track))
	}
	if e.KeyIntervalS > 0 {
		parts = append(parts, "a key frame every "+lengthText(e.KeyIntervalS))
	}
	l.line("format", strings.Join(parts, ", "))
	for _, warning := range e.Warnings {
		l.line("warning", warning.Reason)
		l.line("", warning.Advice)
	}
}

func trackText(t evidence.EncoderTrack) string {
	words := t.Codec
	if t.Width > 0 {
		words += fmt.Sprintf(" %dx%d", t.Width, t.Height)
	}
	if t.FrameRate > 0 {
		words += fmt.Sprintf(" %.4g fps", t.FrameRate)
	}
	if t.SampleRate > 0 {
		words += fmt.Sprintf(" %d Hz", t.SampleRate)
	}
	if t.Channels > 0 {
		words += fmt.Sprintf(" %d ch", t.Channels)
	}
	return words
}

func (l *labelled) viewer(v apitypes.Viewer) {
	l.line("watched", fmt.Sprintf("%s, from %s to %s", lengthText(v.WatchedS), v.FirstSeen.Format(time.RFC3339), v.LastSeen.Format(time.RFC3339)))
	l.line("relay", v.Node)
	l.line("region", v.Region)
	network := v.Transport
	if v.RTTMs > 0 {
		network += fmt.Sprintf(", %.1f%% loss, round trip up to %d ms, %s dropped", 100*v.Loss, v.RTTMs, text.Counted(v.DroppedGroups, "group"))
	}
	l.line("network", network)
	player := "sent no reports"
	if v.Reports {
		player = fmt.Sprintf("%s, stalled for %s, %s dropped", text.Counted(v.Stalls, "stall"), lengthText(v.StalledS), text.Counted(v.DroppedFrames, "frame"))
	}
	if v.StartupMs > 0 {
		player += fmt.Sprintf(", started in %d ms", v.StartupMs)
	}
	l.line("player", player)
}

// countsText says how many viewers there were, and apart from them how many anybody can have made up.
func countsText(c apitypes.ViewerCounts) string {
	if c.Unverified == 0 {
		return audienceText(c.Total, c.Faults)
	}
	return fmt.Sprintf("%s (and unverified: %s)", audienceText(c.Total, c.Faults), audienceText(c.Unverified, c.UnverifiedFaults))
}

// audienceText gives a number of viewers, and where they had faults, the most frequent place first.
func audienceText(total int64, byPlace map[apitypes.Place]int64) string {
	places := slices.SortedFunc(maps.Keys(byPlace), func(a, b apitypes.Place) int {
		return cmp.Or(cmp.Compare(byPlace[b], byPlace[a]), cmp.Compare(a, b))
	})
	var faults []string
	for _, place := range places {
		faults = append(faults, fmt.Sprintf("%d %s", byPlace[place], place))
	}
	if len(faults) == 0 {
		return fmt.Sprint(total)
	}
	return fmt.Sprintf("%d; with a fault: %s", total, strings.Join(faults, ", "))
}

// verdictText uses the API's words, so that they can be looked up in the manual.
func verdictText(verdict apitypes.Verdict, place apitypes.Place) string {
	if place == "" {
		return text.Printable(string(verdict))
	}
	return text.Printable(fmt.Sprintf("%s (%s)", verdict, place))
}

// lengthText returns a length in seconds as a duration, with tenths only below a minute.
func lengthText(seconds float64) string {
	length := time.Duration(seconds * float64(time.Second))
	if length < time.Minute {
		return length.Round(100 * time.Millisecond).String()
	}
	return length.Round(time.Second).String()
}
