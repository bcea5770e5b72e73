package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// wording describes a fault to the one who asks.
type wording struct {
	q Question
	f fault
}

// name returns how a sentence refers to an observer. Accounts learn only the kind and the region of a part of the fleet.
func (w wording) name(s *evidence.Series) string {
	kind, article, nameInUp := "relay", "a", string(s.Observer)
	switch s.Observer {
	case evidence.Player:
		return "the player"
	case evidence.Ingest:
		kind, article = "ingest", "the"
	case evidence.Transcoder:
		kind, article, nameInUp = "transcoder", "the", "transcode"
	case evidence.HLS:
		kind, article = "HLS server", "the"
	}
	switch {
	case !w.q.Operator || s.Node == "":
	case s.Node == nameInUp: // "moqmesh up" names its services after their kind
		return "the " + kind
	default:
		return "the " + kind + " " + s.Node
	}
	if region := w.q.region(s.Node); region != "" {
		return article + " " + kind + " in " + region
	}
	return article + " " + kind
}

func sentence(format string, args ...any) string {
	text := fmt.Sprintf(format, args...)
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

func (w wording) summary() string {
	at := w.name(w.f.at)
	switch w.f.reason {
	case lateEncoder:
		if w.encoderLeft() {
			return "The encoder disconnected during the show."
		}
		return "The encoder sent video late or not at all."
	case poorUplink:
		return "The encoder's uplink could not carry the stream."
	case poorLink:
		return sentence("the link from %s to %s held the stream up", w.name(w.f.upstream), at)
	case overloaded:
		return sentence("%s was overloaded", at)
	case died:
		return sentence("%s failed", at)
	case shutDown:
		return sentence("%s was shut down or restarted during the show", at)
	case poorConnection:
		return "The viewer's connection could not carry the stream."
	case slowDevice:
		return "The viewer's device could not keep up."
	case silentSource:
		return "No video came from the encoder. The evidence does not show whether the encoder or its uplink was at fault."
	case awaited:
		return "The video froze. It is too early to say why."
	}
	return "The video froze, and the evidence does not show why."
}

// askOperator is the advice to an account about a fault in the fleet.
const askOperator = "This was a fault of the service. If it recurs, give its operator the stream's id and the time."

func (w wording) advice() string {
	switch w.f.reason {
	case lateEncoder:
		if w.encoderLeft() {
			return "Read the encoder's log for that time: it may have crashed or been restarted."
		}
		return "Check the encoder's CPU load and its source. Choose a faster preset, or a lower resolution or frame rate."
	case poorUplink:
		return "Lower the bitrate, or use a wired connection. On a lossy uplink, use SRT with a higher latency."
	case poorConnection:
		return "Ask the viewer to try another network. Offer a lower bitrate with transcoding or a second rendition."
	case slowDevice:
		return "Ask the viewer to close other programs. Offer a lower resolution or frame rate, or H.264."
	case silentSource:
		return "Read the encoder's log for that time: it shows whether it stopped or lost its connection."
	case awaited:
		return "Ask again in a minute, when all measurements have arrived."
	}
	if !w.q.Operator {
		return askOperator
	}
	return w.operatorAdvice()
}

func (w wording) operatorAdvice() string {
	switch {
	case w.f.reason == poorLink:
		return "Check the network between the two. Add a second route, or set the link's capacity so that streams go around it."
	case w.f.reason == died:
		return "Read its log, and check its machine."
	case w.f.reason == shutDown:
		return "Restart it between shows, and set encoders to reconnect by themselves."
	case w.f.reason == overloaded && w.f.at.Observer == evidence.Transcoder:
		return "Add a transcoder, or lower its limits so that it takes fewer streams."
	case w.f.reason == overloaded && w.signsAt(w.f.at).OutOfBandwidth():
		return "Add an edge to the region, and set admission.max_send_mbps to what the relay's link carries."
	case w.f.reason == overloaded:
		return "Check what else runs on its machine. Give it more CPU, or spread the load over more machines."
	}
	return "Look for a restart at that time in the logs. If you have assembled the fleet yourself, check that each relay has its agent, and each service a member.id."
}

func (w wording) signsAt(s *evidence.Series) evidence.Sample {
	return signs(during(s, w.f.widened()))
}

func (w wording) encoderLeft() bool { return w.signsAt(w.f.at).Switch == evidence.Closed }

// evidence lists what was measured, from the encoder towards the screen.
func (w wording) evidence() []string {
	lines := []string{}
	if up := w.f.upstream; up != nil {
		lines = append(lines, sentence("%s received the stream in time", w.name(up)))
	}
	lines = append(lines, w.measurements(w.f.at)...)
	switch w.f.reason {
	case lateEncoder:
		if w.f.at.SeesNetwork && !w.signsAt(w.f.at).Impaired() {
			lines = append(lines, "The connection from the encoder showed no loss or delay.")
		}
	case died:
		lines = append(lines, sentence("%s stopped reporting without shutting down", w.name(w.f.at)))
	case poorConnection, slowDevice:
		lines = slices.Insert(lines, 0, "The stream's way to the viewer's server showed no fault that explains this.")
	}
	for _, s := range slices.SortedFunc(maps.Keys(w.f.harm), func(a, b *evidence.Series) int { return cmp.Compare(a.ID, b.ID) }) {
		if s != w.f.at && s.Observer == evidence.Player {
			lines = append(lines, w.measurements(s)...)
		}
	}
	return lines
}

// measurements lists the signs of trouble at one observer.
func (w wording) measurements(s *evidence.Series) []string {
	found, name := w.signsAt(s), w.name(s)
	if s.Observer == evidence.Player {
		return screenLines(found)
	}
	var lines []string
	add := func(when bool, format string, args ...any) {
		if when {
			lines = append(lines, sentence(format, args...))
		}
	}
	direction := "to " + name
	if s.Observer == evidence.Session {
		direction = "to the viewer"
	}
	add(found.StalledMs > 0, "%s was without video for %s", name, duration(found.StalledMs))
	add(lostVideoMs(s, found) >= minFleetHarmMs, "%s of video never arrived", duration(lostVideoMs(s, found)))
	add(found.Lossy(), "%.0f %% of the packets %s were lost", 100*found.Loss(), direction)
	add(found.Queueing(), "the round trip rose from %d to %d ms", found.MinRTTMs, found.RTTMs)
	add(found.WaitedMs > 0, "the connection %s held data up for %s", direction, duration(found.WaitedMs))
	add(found.DroppedGroups == 1, "%s dropped a group of frames that was too late", name)
	add(found.DroppedGroups > 1, "%s dropped %d groups of frames that were too late", name, found.DroppedGroups)
	add(found.Switched(), "%s", switchText(s, found.Switch, name))
	add(found.PausedMs > 0, "%s did not get to run for %s", name, duration(found.PausedMs))
	add(found.OutOfCPU() && w.q.Operator, "%s used %.0f %% of its CPU", name, 100*found.Busy)
	add(found.OutOfBandwidth() && w.q.Operator, "%.0f %% of its viewers' networks had trouble at once", 100*found.Congested)
	add((found.OutOfCPU() || found.OutOfBandwidth()) && !w.q.Operator, "%s had no capacity to spare", name)
	return lines
}

func switchText(s *evidence.Series, why, name string) string {
	switch {
	case why == evidence.Closed:
		return "the encoder closed its connection"
	case s.Observer != evidence.Ingest:
		return fmt.Sprintf("%s left its route (%s)", name, why)
	case why == evidence.Stopped:
		return name + " disconnected the encoder when it shut down"
	}
	return "the encoder's connection timed out"
}

// screenLines lists what a player has claimed.
func screenLines(s evidence.Sample) (lines []string) {
	if s.StalledMs > 0 {
		lines = append(lines, sentence("the player reported frozen video for %s", duration(s.StalledMs)))
	}
	if s.BufferedStallMs > 0 {
		lines = append(lines, sentence("it had media in its buffer for %s of that", duration(s.BufferedStallMs)))
	}
	if s.Stuttering() {
		lines = append(lines, sentence("the player dropped %d frames", s.DroppedFrames))
	}
	if s.Throughput > 0 && s.Throughput < s.Bitrate {
		lines = append(lines, sentence("the player measured %d kbit/s, and needed %d", s.Throughput/1000, s.Bitrate/1000))
	}
	if s.Error != "" {
		lines = append(lines, sentence("the player reported the error %q", s.Error))
	}
	return lines
}

func duration(ms int64) string {
	if ms >= 120_000 {
		return fmt.Sprintf("%d minutes", (ms+30_000)/60_000)
	}
	return fmt.Sprintf("%.1f s", float64(ms)/1000)
}
