package hlscheck

import (
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// rounding is how far durations in a playlist may be off, in seconds.
const rounding = 0.0011

// maxDrift is how fast dates may move against the media, to follow the source's clock.
const maxDrift = 0.001

// replacement matches the URI of a segment that was cut short, or is silence.
var replacement = regexp.MustCompile(`\d[ckz][\ds-]+d?\.m4s$`)

// decodedLate matches the URI of a segment or first part whose decoding begins with its presentation.
var decodedLate = regexp.MustCompile(`(\d)d((?:\.0)?\.m4s)$`)

// encodingOf returns what identifies a transcoder's track in a URI; "" = the file is not transcoded.
func encodingOf(uri string) string {
	name := path.Base(uri)
	return name[:max(strings.IndexByte(name, '_'), 0)]
}

// Encoding identifies the transcoder's track that a segment is made of; "" = none.
func (s Segment) Encoding() string {
	if len(s.Parts) > 0 {
		return encodingOf(s.Parts[0].URI)
	}
	return encodingOf(s.URI)
}

func (p *Playlist) transcoded() bool {
	return slices.ContainsFunc(p.Segments, func(s Segment) bool { return s.Encoding() != "" })
}

// faults collects what is wrong.
type faults []string

func (f *faults) unless(holds bool, format string, args ...any) {
	if !holds {
		*f = append(*f, fmt.Sprintf(format, args...))
	}
}

// Check returns the rules that one version of a playlist breaks.
func (p *Playlist) Check() []string {
	var f faults
	control := Attributes(p.Control)
	f.unless(p.Target == math.Trunc(p.Target) && p.Target > 0 && p.Version >= 6, "target duration %v, version %d", p.Target, p.Version)
	f.unless(control["CAN-BLOCK-RELOAD"] == "YES", "no blocking reload")
	if skip, _ := strconv.ParseFloat(control["CAN-SKIP-UNTIL"], 64); p.Length() > 120 || skip > 0 {
		f.unless(skip >= 6*p.Target && p.Version >= 9, "CAN-SKIP-UNTIL is %v in version %d", skip, p.Version)
	}
	f.unless(p.Type != "VOD" || p.Ended, "a VOD playlist without an end")
	if p.PartTarget > 0 {
		holdBack, _ := strconv.ParseFloat(control["PART-HOLD-BACK"], 64)
		f.unless(holdBack >= 3*p.PartTarget-rounding, "PART-HOLD-BACK %v is below three parts", holdBack)
		_, part := p.Next() // CheckAfter judges a missing hint between two segments
		f.unless(p.Hint == "" && (p.Ended || part == 0) || p.Hint != "" && !p.Ended, "hint %q, ended: %t", p.Hint, p.Ended)
		f.unless(p.Type == "", "a sliding window of the type %s", p.Type)
	}
	toEnd, complete := p.Length(), 0
	for i, s := range p.Segments {
		f.unless(s.Map != "" && !s.Date.IsZero(), "segment %d has no map or no date", s.Sequence)
		f.unless(s.Length() < p.Target+0.5, "segment %d lasts %v s", s.Sequence, s.Length())
		f.unless(s.Parts == nil || toEnd <= 3*p.Target+rounding, "segment %d has parts %.2f s from the end", s.Sequence, toEnd)
		f.unless(s.Parts != nil || p.PartTarget == 0 || p.Ended || toEnd > 2*p.Target || s.Duration < rounding, "segment %d has no parts", s.Sequence)
		f.unless(s.URI != "" || !p.Ended, "the playlist ends within segment %d", s.Sequence)
		if i > 0 {
			before := p.Segments[i-1]
			f.unless(s.Map == before.Map || (s.Encoding() == "") != (before.Encoding() == "") || s.Discontinuity != before.Discontinuity, "segment %d has another map and no discontinuity", s.Sequence)
			f.unless(s.Discontinuity != before.Discontinuity || math.Abs(s.Date.Sub(before.Date).Seconds()-before.Duration) < 0.002+maxDrift*p.Target,
				"segment %d has a date %v after one of %v s", s.Sequence, s.Date.Sub(before.Date), before.Duration)
		}
		p.checkParts(&f, s)
		if toEnd -= s.Length(); s.URI != "" {
			complete++
		}
	}
	if p.PartTarget > 0 && p.Segments[0].Sequence > 1 { // the window has moved
		f.unless(complete >= 6 && p.Length() >= 3*p.Target-rounding, "a window of %d segments and %.1f s", complete, p.Length())
	}
	p.checkDateRanges(&f)
	return f
}

func (p *Playlist) checkParts(f *faults, s Segment) {
	for i, part := range s.Parts {
		f.unless(part.Duration <= p.PartTarget, "part %s lasts %v s, above the target %v", part.URI, part.Duration, p.PartTarget)
		last := i == len(s.Parts)-1 && s.URI != ""
		beforeGap := i+1 < len(s.Parts) && s.Parts[i+1].Gap
		f.unless(part.Duration >= 0.85*p.PartTarget || part.Independent || part.Gap || last || beforeGap, "part %s lasts only %v s of %v", part.URI, part.Duration, p.PartTarget)
		f.unless(!part.Gap || s.Gap, "part %s is a gap, and its segment is not", part.URI)
	}
}

// CheckAfter returns the rules that a playlist breaks as a later version of another.
func (p *Playlist) CheckAfter(old *Playlist) []string {
	var f faults
	f.unless(p.Target == old.Target && p.PartTarget == old.PartTarget && p.Control == old.Control && p.Version == old.Version, "the header has changed")
	f.unless(p.Type == old.Type, "the type has changed from %q to %q", old.Type, p.Type)
	f.unless(p.Ended || !old.Ended, "the end has been removed")
	first := p.Segments[0].Sequence
	f.unless(first >= old.Segments[0].Sequence, "the media sequence goes back")
	f.unless(old.Type != "EVENT" || first == old.Segments[0].Sequence, "an EVENT has lost segments")
	for _, was := range old.Segments {
		if was.Sequence < first {
			continue
		}
		if was.Sequence-first >= len(p.Segments) {
			f.unless(false, "segment %d has been removed from the end", was.Sequence)
			break
		}
		is := p.Segments[was.Sequence-first]
		same := is.Discontinuity == was.Discontinuity && is.Map == was.Map && is.Date.Equal(was.Date)
		if was.URI != "" {
			same = same && is.URI == was.URI && is.Duration == was.Duration && is.Gap == was.Gap && (is.Parts == nil || slices.Equal(is.Parts, was.Parts))
		} else if !replacement.MatchString(is.URI) { // at a takeover, servers keep only what the archive has
			same = same && (is.Parts == nil || len(is.Parts) >= len(was.Parts) && slices.Equal(is.Parts[:len(was.Parts)], was.Parts))
		}
		f.unless(same, "segment %d has changed from %+v to %+v", was.Sequence, was, is)
	}
	if sequence, part := old.Next(); old.PartTarget > 0 && sequence >= first && sequence-first < len(p.Segments) {
		s := p.Segments[sequence-first]
		// A server need not keep a hint when its plans change (section 6.2.6), as at a takeover or when media stays away.
		replanned := s.Gap || replacement.MatchString(s.URI) || sequence > first && s.Discontinuity != p.Segments[sequence-first-1].Discontinuity && s.Discontinuity != old.hinted.Discontinuity
		// Nor can it know which worker will transcode a segment, if any does.
		replanned = replanned || part == 0 && (s.Encoding() != encodingOf(old.Hint) || old.Hint == "" && p.transcoded())
		f.unless(replanned || s.Parts == nil || part >= len(s.Parts) && s.URI == "" || part < len(s.Parts) && s.Parts[part].URI == old.Hint, "the hint %q has not come true", old.Hint)
		f.unless(old.Hint == "" || s.Gap || replanned && strings.Contains(s.Map+old.hinted.Map, "/") || s.Map == old.hinted.Map && s.Discontinuity == old.hinted.Discontinuity, "the hint %s came before its map or discontinuity", old.Hint)
	}
	p.checkDateRangesAfter(&f, old)
	return f
}

// Merge completes a delta update with the version before it.
func (p *Playlist) Merge(old *Playlist) error {
	if p.Skipped == 0 {
		return nil
	}
	end := p.Segments[0].Sequence - old.Segments[0].Sequence
	if end-p.Skipped < 0 || end > len(old.Segments) {
		return fmt.Errorf("%d segments before %d are skipped, which the last version does not have", p.Skipped, p.Segments[0].Sequence)
	}
	until, _ := strconv.ParseFloat(Attributes(p.Control)["CAN-SKIP-UNTIL"], 64)
	if p.Length() < until {
		return fmt.Errorf("a delta update of %.1f s, below CAN-SKIP-UNTIL", p.Length())
	}
	skipped := old.Segments[end-p.Skipped : end]
	for i := range p.Segments { // the tags of discontinuities were skipped as well
		p.Segments[i].Discontinuity += skipped[len(skipped)-1].Discontinuity - skipped[0].Discontinuity
	}
	p.Segments, p.Skipped = slices.Concat(skipped, p.Segments), 0
	return nil
}

// Resolve returns the URL of a relative URI in the playlist at a URL.
func Resolve(playlist, uri string) string {
	folder := playlist[:strings.LastIndexByte(playlist, '/')]
	for strings.HasPrefix(uri, "../") {
		folder, uri = folder[:strings.LastIndexByte(folder, '/')], uri[len("../"):]
	}
	return folder + "/" + uri
}
