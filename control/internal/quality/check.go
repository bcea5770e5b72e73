package quality

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/moq/wire"
)

const (
	// MaxSubject is the longest subject of a viewer, in bytes: a token's has up to 128 characters.
	MaxSubject = 128 * utf8.UTFMax
	// maxPath is the longest path of a broadcast, in bytes.
	maxPath = 4096
	// maxAhead is how far in the future a sample may end, since the clocks of instances differ.
	maxAhead = time.Minute
	// maxFigure bounds each figure of a sample, so that sums of millions of them do not overflow. It allows a terabyte.
	maxFigure = 1 << 40
)

// checked returns a copy of a series that is safe to keep, without the samples that are impossible or expired. ok is false if
// nothing of it is usable.
func checked(now time.Time, s evidence.Series) (_ evidence.Series, ok bool) {
	if s.ID == "" || len(s.ID) > evidence.MaxName || len(s.Samples) > evidence.MaxSamples || len(s.Path) > maxPath {
		return s, false
	}
	if s.Observer.OfViewer() {
		if s.Subject == "" || s.Subject != clean(s.Subject, MaxSubject) {
			return s, false
		}
		s.Path, s.Encoder = "", nil
	} else if !slices.Contains([]evidence.Observer{evidence.Ingest, evidence.Relay, evidence.Transcoder, evidence.HLS}, s.Observer) {
		return s, false
	}
	s.ID, s.Token = storedID(s), ""
	s.Node, s.Hop = cleanName(s.Node), cleanName(s.Hop)
	s.Transport, s.StartupMs = cleanName(s.Transport), bounded(s.StartupMs)
	s.Encoder = checkedEncoder(s.Encoder)

	sent := s.Samples
	s.Samples = make([]evidence.Sample, 0, len(sent))
	oldest, newest := now.Add(-Keep).UnixMilli(), now.Add(maxAhead).UnixMilli()
	for _, sample := range sent {
		if oldest <= sample.From && sample.From < sample.To && sample.To <= newest {
			s.Samples = append(s.Samples, checkedSample(sample))
		}
	}
	return s, len(s.Samples) > 0 || len(sent) == 0
}

// storedID returns a short id that no series of another node or observer has, whatever id that one claims.
func storedID(s evidence.Series) string {
	const length = 9 // bytes
	sum := sha256.Sum256([]byte(s.Node + "\n" + string(s.Observer) + "\n" + s.ID))
	return base64.RawURLEncoding.EncodeToString(sum[:length])
}

func checkedSample(s evidence.Sample) evidence.Sample {
	for _, figure := range figuresOf(&s) {
		*figure = bounded(*figure)
	}
	for _, duration := range []*int64{&s.StalledMs, &s.BufferedStallMs, &s.WaitedMs, &s.PausedMs} {
		*duration = min(*duration, Keep.Milliseconds()) // not the sample's length: a wait is counted whole once it is long enough
	}
	for _, share := range sharesOf(&s) {
		*share = min(max(*share, 0), 1)
	}
	for _, word := range wordsOf(&s) {
		*word = cleanName(*word)
	}
	return s
}

func checkedEncoder(sent *evidence.Encoder) *evidence.Encoder {
	if sent == nil {
		return nil
	}
	e := &evidence.Encoder{Protocol: cleanName(sent.Protocol), KeyIntervalS: sent.KeyIntervalS}
	for _, track := range sent.Tracks[:min(len(sent.Tracks), evidence.MaxTracks)] {
		track.Kind, track.Codec = cleanName(track.Kind), cleanName(track.Codec)
		e.Tracks = append(e.Tracks, track)
	}
	for _, warning := range sent.Warnings[:min(len(sent.Warnings), evidence.MaxWarnings)] {
		warning.Kind = cleanName(warning.Kind)
		warning.Reason, warning.Advice = clean(warning.Reason, evidence.MaxText), clean(warning.Advice, evidence.MaxText)
		e.Warnings = append(e.Warnings, warning)
	}
	return e
}

func bounded(figure int64) int64 { return min(max(figure, 0), maxFigure) }

func cleanName(name string) string { return clean(name, evidence.MaxName) }

// clean cuts a text to a length in bytes, and leaves out what PostgreSQL refuses. The result does not hold on to the memory of
// a longer text.
func clean(text string, limit int) string {
	text = strings.ReplaceAll(strings.ToValidUTF8(text, ""), "\x00", "")
	return strings.Clone(wire.CutText(text, limit))
}
