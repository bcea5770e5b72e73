package hlscheck

import (
	"bytes"
	"context"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
)

// Get makes a request. The status is 0 if ctx ends first.
type Get func(ctx context.Context, url string) (status int, body []byte)

// Viewer follows all renditions of a broadcast as a low-latency player does, and reads every part and segment.
type Viewer struct {
	T   testing.TB
	Get Get
	// LongFrames allows parts whose one frame lasts longer than the part target, and so than the playlist says.
	LongFrames bool

	// OnSample is given each sample of a complete segment, one call at a time for a rendition; nil = nobody is.
	OnSample func(r *Rendition, payload []byte)

	// Renditions has what was seen, in the order of the multivariant playlist, once Follow has returned.
	Renditions []*Rendition
	mu         sync.Mutex // guards their Playlist
}

// Rendition is what a Viewer has seen of a media playlist.
type Rendition struct {
	URL      string
	Playlist *Playlist // the newest version
	Segments []Segment // all that were complete
	Samples  int
	// DateRanges are all that were listed, in that order. The tags with one ID are joined.
	DateRanges []DateRange
	// Jumps are by how many seconds timestamps have moved at each discontinuity.
	Jumps []float64
	Leads []float64 // by how many seconds the first frame after each jump is decoded before it is shown

	v         *Viewer
	parts     map[string][]byte // that were read, until their segment has been
	timescale map[string]float64
	end       float64 // of the last segment's media; 0 = the next need not continue it
}

// Follow reads the broadcast of a multivariant playlist until its playlists end, or ctx does.
func (v *Viewer) Follow(ctx context.Context, url string) {
	status, body := v.Get(ctx, url)
	uris, err := Renditions(string(body))
	if status != http.StatusOK || err != nil {
		v.T.Errorf("%s: status %d, %v\n%s", url, status, err, body)
		return
	}
	for _, uri := range uris {
		v.Renditions = append(v.Renditions, &Rendition{URL: Resolve(url, uri), v: v, parts: make(map[string][]byte), timescale: make(map[string]float64)})
	}
	var following sync.WaitGroup
	for _, r := range v.Renditions {
		following.Go(func() { r.follow(ctx) })
	}
	following.Wait()
	for _, r := range v.Renditions {
		if a, b := v.Renditions[0].Playlist, r.Playlist; a != nil && b != nil && (a.Target != b.Target || a.Control != b.Control) {
			v.T.Errorf("%s: the target duration or the server control differs from that of the first rendition", r.URL)
		}
		if wrong := r.compareDateRanges(v.Renditions[0]); len(wrong) > 0 {
			v.T.Errorf("%s: %q", r.URL, wrong)
		}
	}
}

func (r *Rendition) follow(ctx context.Context) {
	query := ""
	for ctx.Err() == nil && !r.v.T.Failed() {
		var hinted sync.WaitGroup
		var hint string
		var early []byte
		if r.Playlist != nil && r.Playlist.Hint != "" {
			hint = r.Playlist.Hint
			hinted.Go(func() {
				if status, body := r.v.Get(ctx, Resolve(r.URL, hint)); status == http.StatusOK {
					early = body
				}
			})
		}
		p := r.reload(ctx, query)
		hinted.Wait()
		if p == nil {
			continue
		}
		if r.read(ctx, p); early != nil && r.parts[hint] != nil && !bytes.Equal(early, r.parts[hint]) {
			r.v.T.Errorf("%s: part %s has other bytes when it is asked for by its hint", r.URL, hint)
		}
		r.noteDateRanges(p)
		r.v.mu.Lock()
		r.Playlist = p
		r.v.mu.Unlock()
		if query = p.Reload(); p.Ended {
			return
		}
	}
}

// reload gets and checks the next version; nil = there is none.
func (r *Rendition) reload(ctx context.Context, query string) *Playlist {
	status, body := r.v.Get(ctx, r.URL+query)
	if status == 0 || status == http.StatusServiceUnavailable && query != "" { // the broadcast pauses
		return nil
	}
	p, err := Parse(string(body))
	if status != http.StatusOK || err != nil {
		r.v.T.Errorf("%s%s: status %d, %v\n%s", r.URL, query, status, err, body)
		return nil
	}
	wrong := faults(p.Check())
	if old := r.Playlist; old != nil {
		wrong = append(wrong, p.CheckAfter(old)...)
		wrong.unless(p.Ended || p.Reload() != old.Reload(), "a blocking reload has brought nothing new")
		if p.Version >= 9 {
			r.checkDelta(ctx, &wrong, query, p)
		}
	}
	r.checkReports(&wrong, p)
	if len(wrong) > 0 {
		r.v.T.Errorf("%s%s: %q\n%s", r.URL, query, wrong, body)
	}
	return p
}

// checkDelta compares a delta update, merged with the last version, with the full playlist.
func (r *Rendition) checkDelta(ctx context.Context, wrong *faults, query string, full *Playlist) {
	status, body := r.v.Get(ctx, r.URL+query+"&_HLS_skip=YES")
	if status == 0 {
		return
	}
	delta, err := Parse(string(body))
	if err == nil {
		wrong.unless(delta.Skipped > 0 || delta.Ended || delta.Length() < 8*delta.Target, "nothing is skipped of %.0f s", delta.Length())
		err = delta.Merge(full)
	}
	wrong.unless(err == nil, "delta update: %v", err)
	if err == nil {
		*wrong = append(*wrong, delta.CheckAfter(r.Playlist)...)
		wrong.unless(delta.Reload() != full.Reload() || reflect.DeepEqual(delta.Segments, full.Segments), "the delta update differs:\n%s", body)
		*wrong = append(*wrong, delta.checkSkipped(full)...)
	}
}

// checkReports demands a report on every other rendition that is not behind what that has listed for more than a part.
func (r *Rendition) checkReports(wrong *faults, p *Playlist) {
	if p.Ended {
		return
	}
	reported := make(map[string]map[string]string)
	for uri, a := range p.Reports {
		reported[Resolve(r.URL, uri)] = a
	}
	r.v.mu.Lock()
	defer r.v.mu.Unlock()
	for _, other := range r.v.Renditions {
		a := reported[other.URL]
		wrong.unless((a == nil) == (other == r), "report on %s: %v", other.URL, a)
		if a != nil && other.Playlist != nil && r.Playlist != nil {
			sequence, _ := other.Playlist.Next()
			last, err := strconv.Atoi(a["LAST-MSN"])
			wrong.unless(err == nil && (a["LAST-PART"] != "") == (p.PartTarget > 0), "report on %s: %v", other.URL, a)
			wrong.unless(last >= other.Playlist.Segments[0].Sequence-1, "report on %s: %v, which is at %d", other.URL, a, sequence)
		}
	}
}

// read gets what is new in a version, and the segment that has just left it.
func (r *Rendition) read(ctx context.Context, p *Playlist) {
	if old := r.Playlist; old != nil && old.Segments[0].Sequence < p.Segments[0].Sequence && !old.Segments[0].Gap && p.PartTarget > 0 {
		r.get(ctx, old.Segments[0].URI)
	}
	for _, s := range p.Segments {
		if n := len(r.Segments); n > 0 && s.Sequence <= r.Segments[n-1].Sequence {
			continue
		}
		for _, part := range s.Parts {
			if r.parts[part.URI] == nil && !part.Gap {
				r.parts[part.URI] = r.get(ctx, part.URI)
				r.checkPart(ctx, p, s, part)
			}
		}
		if s.URI != "" {
			r.checkSegment(ctx, s)
			r.Segments = append(r.Segments, s)
			clear(r.parts)
		}
	}
}

func (r *Rendition) get(ctx context.Context, uri string) []byte {
	status, body := r.v.Get(ctx, Resolve(r.URL, uri))
	if status != http.StatusOK {
		if ctx.Err() == nil {
			r.v.T.Errorf("%s: %s has the status %d: %s", r.URL, uri, status, body)
		}
		return nil
	}
	return body
}

// fragment is what a moof says, in seconds.
type fragment struct {
	start, duration float64
	lead            float64 // by which the first sample is decoded before it is shown
	samples         int
	key             bool
	payloads        [][]byte
}

// postponed returns how much later a file begins to decode than the one without the mark d. Playlists list both with the same
// duration, since they are shown for the same time.
func (r *Rendition) postponed(ctx context.Context, s Segment, uri string, first fragment) float64 {
	if !decodedLate.MatchString(uri) {
		return 0
	}
	plain := r.fragments(ctx, s, r.get(ctx, decodedLate.ReplaceAllString(uri, "$1$2")))
	if len(plain) == 0 {
		return 0
	}
	if moved := first.start + first.lead - plain[0].start - plain[0].lead; math.Abs(moved) > 1e-5 {
		r.v.T.Errorf("%s: %s is shown %f s later than without its mark", r.URL, uri, moved)
	}
	return first.start - plain[0].start
}

func (r *Rendition) fragments(ctx context.Context, s Segment, data []byte) (all []fragment) {
	if r.timescale[s.Map] == 0 {
		var init fmp4.Init
		if head := r.get(ctx, s.Map); head == nil {
			return nil
		} else if err := init.Unmarshal(bytes.NewReader(head)); err != nil {
			r.v.T.Errorf("%s: %s: %v", r.URL, s.Map, err)
			return nil
		}
		r.timescale[s.Map] = float64(init.Tracks[0].TimeScale)
	}
	var parts fmp4.Parts
	if err := parts.Unmarshal(data); err != nil {
		r.v.T.Errorf("%s: segment %d: %v", r.URL, s.Sequence, err)
	}
	for _, p := range parts {
		t, scale := p.Tracks[0], r.timescale[s.Map]
		f := fragment{start: float64(t.BaseTime) / scale, samples: len(t.Samples), key: !t.Samples[0].IsNonSyncSample}
		f.lead = float64(t.Samples[0].PTSOffset) / scale
		for _, sample := range t.Samples {
			f.duration += float64(sample.Duration) / scale
			f.payloads = append(f.payloads, sample.Payload)
		}
		all = append(all, f)
	}
	return all
}

func (r *Rendition) checkPart(ctx context.Context, p *Playlist, s Segment, part Part) {
	all := r.fragments(ctx, s, r.parts[part.URI])
	if ctx.Err() != nil {
		return
	}
	if len(all) != 1 {
		r.v.T.Errorf("%s: part %s has %d fragments", r.URL, part.URI, len(all))
		return
	}
	f := all[0]
	if f.duration += r.postponed(ctx, s, part.URI, f); ctx.Err() != nil {
		return
	}
	long := r.v.LongFrames && f.samples == 1 && f.duration > p.PartTarget
	if f.key != part.Independent || math.Abs(f.duration-part.Duration) > rounding && !long {
		r.v.T.Errorf("%s: part %+v has %+v", r.URL, part, f)
	}
}

// checkSegment demands that a segment is its parts, lasts as long as is said, and continues the one before (A7.3).
func (r *Rendition) checkSegment(ctx context.Context, s Segment) {
	before := r.end
	if n := len(r.Segments); s.Gap || n > 0 && r.Segments[n-1].Discontinuity != s.Discontinuity {
		r.end = 0
	}
	if s.Gap {
		return
	}
	data := r.get(ctx, s.URI)
	all := r.fragments(ctx, s, data)
	if ctx.Err() != nil || len(all) == 0 {
		return
	}
	start := all[0].start - r.postponed(ctx, s, s.URI, all[0])
	if ctx.Err() != nil {
		return
	}
	if before != r.end {
		r.Jumps, r.Leads = append(r.Jumps, all[0].start-before), append(r.Leads, all[0].lead)
	}
	var joined []byte
	for _, part := range s.Parts {
		joined = append(joined, r.parts[part.URI]...)
	}
	if s.Parts != nil && !slices.Equal(joined, data) {
		r.v.T.Errorf("%s: segment %d is not its parts", r.URL, s.Sequence)
	}
	for _, f := range all {
		if r.end != 0 && math.Abs(f.start-r.end) > 1e-5 {
			r.v.T.Errorf("%s: segment %d: a fragment begins at %f, and the one before ends at %f", r.URL, s.Sequence, f.start, r.end)
		}
		r.end, r.Samples = f.start+f.duration, r.Samples+f.samples
		for i := 0; i < f.samples && r.v.OnSample != nil; i++ {
			r.v.OnSample(r, f.payloads[i])
		}
	}
	if math.Abs(r.end-start-s.Duration) > rounding {
		r.v.T.Errorf("%s: segment %d lasts %f s, and is listed with %f", r.URL, s.Sequence, r.end-start, s.Duration)
	}
}

// Gaps is the time that is listed as gaps, in seconds.
func (r *Rendition) Gaps() (seconds float64) {
	for _, s := range r.Segments {
		if s.Gap {
			seconds += s.Duration
		}
	}
	return seconds
}

// Discontinuities returns the segments that begin with one.
func (r *Rendition) Discontinuities() (all []Segment) {
	for i, s := range r.Segments {
		if i > 0 && s.Discontinuity != r.Segments[i-1].Discontinuity {
			all = append(all, s)
		}
	}
	return all
}
