package hls

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/hls/parts"
	"github.com/moqmesh/moqmesh/internal/hls/playlist"
	"github.com/moqmesh/moqmesh/internal/httpgate"
	"github.com/moqmesh/moqmesh/internal/httpserve"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// response is a successful answer.
type response struct {
	playlist *document
	maxAge   time.Duration // of a playlist
	media    []parts.Part  // which never changes
}

// ServeHTTP answers a player, or a CDN.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if httpgate.CORS(w, r, "GET, HEAD") {
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD, OPTIONS")
		s.fail(w, errMethod)
		return
	}
	if r.URL.Path == verifyPath {
		s.serveVerify(w, r)
		return
	}
	q, ok := parseRequest(r.URL.Path)
	if !ok {
		s.fail(w, errNotFound)
		return
	}
	grant, err := s.authorize(r, &q)
	if err != nil {
		s.refuse(w, err)
		return
	}
	httpserve.Claim(r, q.broadcast)
	s.counts.open.Add(1)
	defer s.counts.open.Add(-1)
	began := time.Now()
	answer, err := patiently(r.Context(), q, func() (response, error) { return s.answer(r.Context(), q, r.URL.RawQuery) })
	if r.Context().Err() != nil {
		panic(http.ErrAbortHandler) // the client has left; returning would send an empty 200
	}
	if err := s.reauthorize(r, q, grant, began); err != nil {
		s.refuse(w, err)
		return
	}
	if err == nil {
		err = s.send(w, r, q, grant, answer)
	}
	if errors.Is(err, errFull) || errors.Is(err, errBusy) {
		s.counts.full.Add(1)
		s.warn("full", "broadcast refused", "broadcast", q.broadcast, "err", err, "cure", cureFull)
		w.Header().Set("Retry-After", "5")
	}
	if err != nil {
		s.fail(w, err)
	}
}

// send writes an answer, or nothing if it returns an error.
func (s *Service) send(w http.ResponseWriter, r *http.Request, q request, grant auth.Grant, a response) error {
	body, compressed := a.body(r)
	end, err := s.sending.begin(w, share.Account(q.broadcast), body)
	if err != nil {
		return err
	}
	defer end()
	a.describe(w.Header(), parts.Size(body), compressed, grant.Public)
	metered := s.gate.Meter(w, r, grant)
	defer metered.End()
	for _, p := range body {
		if _, err := metered.Write(p.Data); err != nil {
			break // the client has left
		}
	}
	s.counts.served[q.kind].Add(1)
	s.counts.bytes.Add(uint64(metered.Sent))
	return nil
}

func (s *Service) refuse(w http.ResponseWriter, err error) {
	s.counts.refused.Add(1)
	s.gate.Refuse(w, err)
}

// fail answers with an error. No cache keeps it: another server may have what this one lacks.
func (s *Service) fail(w http.ResponseWriter, err error) {
	e := public(err)
	s.counts.failed(e.status)
	w.Header().Set("Cache-Control", "no-store")
	http.Error(w, e.text, e.status)
}

// patiently repeats an attempt to answer while a recording may be changing relays. Players would skip the segment.
func patiently[T any](ctx context.Context, q request, attempt func() (T, error)) (T, error) {
	for began := time.Now(); ; {
		a, err := attempt()
		if !errors.Is(err, errDetached) && (!q.recorded || !interrupted(err)) {
			return a, err
		}
		if time.Since(began) >= returnTimeout || timing.Sleep(ctx, retryPeriod) != nil {
			return a, errDetached
		}
	}
}

func (s *Service) answer(ctx context.Context, q request, query string) (a response, err error) {
	below := q.run == ""
	if q.recorded {
		if q.run, err = s.announcedRecording(ctx, q); err != nil {
			return a, err
		}
	}
	r, err := s.open(ctx, q)
	if err != nil {
		return a, err
	}
	a, err = r.answer(ctx, q, query, below)
	return a, cmp.Or(r.validate(), err)
}

// answer returns a file of the run. With below, the URIs of a multivariant playlist begin with the id of the run.
func (r *run) answer(ctx context.Context, q request, query string, below bool) (a response, err error) {
	if q.kind == multivariantFile {
		d, target, err := r.index(ctx, below)
		return response{playlist: d, maxAge: target / 2}, err
	}
	x, err := r.rendition(ctx, q.rendition)
	if err != nil {
		return a, err
	}
	switch q.kind {
	case mediaPlaylistFile:
		return x.answerPlaylist(ctx, query)
	case initFile:
		a.media, err = x.init(q.file)
	case segmentFile:
		a.media, err = x.segment(ctx, q.sequence, -1)
	default:
		a.media, err = x.segment(ctx, q.sequence, q.part)
	}
	return a, err
}

// answerPlaylist follows the rules for blocking reloads (RFC 8216bis, section 6.2.5.2), and those for caches (appendix B.1).
func (x *rendition) answerPlaylist(ctx context.Context, query string) (response, error) {
	d, valid := parseDirectives(query)
	m, err := x.await(ctx, func(m *playlist.Media) bool {
		valid = valid && d.sequence <= m.Next()+1
		return !valid || !d.blocking || m.Has(d.sequence, d.part)
	})
	switch {
	case err != nil:
		return response{}, err
	case !valid && !m.Ended:
		return response{}, errDirectives
	case d.blocking || m.Ended:
		return response{playlist: x.playlist(d.skip), maxAge: 6 * m.Target}, nil
	}
	return response{playlist: x.playlist(d.skip), maxAge: m.Target / 2}, nil
}

func (x *rendition) init(file string) ([]parts.Part, error) {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	if init := x.inits[file]; init != nil {
		return []parts.Part{{Data: init}}, nil
	}
	return nil, errNotFound
}

// segment returns the parts of a segment, or only one if part is not negative. It waits for what is about to come: a hinted part,
// or what another server has listed a moment earlier.
func (x *rendition) segment(ctx context.Context, sequence uint64, part int) ([]parts.Part, error) {
	if part >= 0 && x.run.recorded {
		return nil, errNotFound
	}
	m, err := x.await(ctx, func(m *playlist.Media) bool {
		next := m.Next()
		return m.Ended || sequence < next || sequence > next+1 || sequence == next && part >= 0 && part < m.OpenParts()
	})
	if errors.Is(err, errLate) {
		err = errNotFound
	}
	if err != nil {
		return nil, err
	}
	s, ok := listed(&m, sequence)
	switch {
	case !ok && sequence == m.Next() && m.OpenParts() > 0:
		s = m.Open[0]
	case !ok:
		s = x.former(sequence)
	}
	if s.Record == nil || s.Missing && part < 0 {
		return nil, errNotFound
	}
	if s.Parts == nil && !s.Missing {
		if s.Parts, err = x.load(ctx, s); err != nil {
			return nil, err
		}
	}
	if part < 0 {
		return s.Parts, nil
	}
	if part >= len(s.Parts) || s.Parts[part].Data == nil {
		return nil, errNotFound
	}
	return []parts.Part{s.Parts[part]}, nil // a subslice would keep the other parts in memory
}

// former returns a segment that has left a live playlist and is still available; otherwise the zero value. Older ones take the right
// to rewind.
func (x *rendition) former(sequence uint64) playlist.Segment {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	r, next, first := x.recordLocked(sequence), x.recordLocked(sequence+1), x.media.Segments[0]
	if r == nil || next == nil || sequence >= first.Sequence {
		return playlist.Segment{}
	}
	var since time.Duration // it left the playlist
	for n := sequence + 1; n < first.Sequence && x.recordLocked(n+1) != nil; n++ {
		since += x.recordLocked(n).Length(x.recordLocked(n + 1))
	}
	if since > x.availabilityLocked() {
		return playlist.Segment{}
	}
	return x.segmentLocked(r, next)
}

// keepLoaded is how long a segment that was fetched for a request stays in memory, for others who watch the same place.
const keepLoaded = 30 * time.Second

// load returns the parts of a segment that no playlist holds.
func (x *rendition) load(ctx context.Context, s playlist.Segment) ([]parts.Part, error) {
	r := x.run
	return r.service.cache.get(ctx, cacheKey{x, s.Sequence}, s.Next.Previous.Bytes, keepLoaded, func() ([]parts.Part, error) {
		r.mu.Lock()
		from := r.attached
		r.mu.Unlock()
		if from == nil && r.recorded {
			return nil, errDetached
		} else if from == nil {
			return nil, errNotFound
		}
		made, err := fetchSegment(from.ctx, from.media, x.field, s.Record, s.Next, fetchTimeout)
		if err != nil && r.recorded && (interrupted(err) || from.ctx.Err() != nil || from.media.Broadcast.Err() != nil) {
			return nil, errDetached
		} else if err != nil && from.ctx.Err() == nil {
			r.service.lost(r, s.Track, err)
		}
		return made, err
	})
}

// Values of headers, shared by all responses.
var (
	playlistType, mediaType = []string{"application/vnd.apple.mpegurl"}, []string{"video/mp4"}
	publicMedia             = []string{"public, max-age=31536000, immutable"}
	privateMedia            = []string{"private, max-age=31536000, immutable"}
	varyEncoding, gzipped   = []string{"Accept-Encoding"}, []string{"gzip"}
)

func (a response) body(r *http.Request) (body []parts.Part, compressed bool) {
	switch {
	case a.playlist == nil:
		return a.media, false
	case acceptsGzip(r.Header.Get("Accept-Encoding")):
		return []parts.Part{{Data: a.playlist.gzipped()}}, true
	}
	return []parts.Part{{Data: a.playlist.plain()}}, false
}

// describe sets the headers of the response. If it is public, shared caches may keep it.
func (a response) describe(h http.Header, size int, compressed, public bool) {
	h["Content-Length"] = []string{strconv.Itoa(size)}
	if a.playlist == nil {
		if h["Content-Type"], h["Cache-Control"] = mediaType, privateMedia; public {
			h["Cache-Control"] = publicMedia
		}
		return
	}
	control := "private, max-age="
	if public {
		control = "public, max-age="
	}
	if compressed {
		h["Content-Encoding"] = gzipped
	}
	h["Content-Type"], h["Vary"], h["Cache-Control"] = playlistType, varyEncoding, []string{control + strconv.Itoa(int(a.maxAge/time.Second))}
}

func acceptsGzip(header string) bool {
	for entry := range strings.SplitSeq(header, ",") {
		if name, weight, _ := strings.Cut(entry, ";"); strings.EqualFold(strings.TrimSpace(name), "gzip") {
			_, q, weighted := strings.Cut(weight, "=")
			return !weighted || strings.Trim(q, " 0.") != ""
		}
	}
	return false
}
