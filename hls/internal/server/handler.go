package server

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// response is a successful answer.
type response struct {
	playlist *document
	maxAge   time.Duration // of a playlist
	media    []parts.Part  // which never changes
	shift    int64         // is added to its timestamps
	lateStep int64         // unless it is 0, the first part is decoded late, with this step
	private  bool          // it depends on the token, even if the broadcast is public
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
	a.describe(w.Header(), parts.Size(body), compressed, grant.Public && !a.private)
	metered := s.gate.Meter(w, r, grant)
	defer metered.End()
	for i, p := range body {
		if err := a.write(metered, p.Data, i == 0); err != nil {
			break // the client has left
		}
	}
	s.counts.served[q.kind].Add(1)
	s.counts.bytes.Add(uint64(metered.Sent))
	return nil
}

// write writes one part of the body, with the timestamps that the request has asked for.
func (a response) write(w io.Writer, data []byte, first bool) (err error) {
	var head []byte
	switch {
	case first && a.lateStep > 0:
		head, data = cmaf.DecodeLate(data, a.lateStep)
		head = slices.Concat(cmaf.Shift(head, a.shift))
	case a.shift != 0:
		head, data = cmaf.Shift(data, a.shift)
	}
	if head != nil {
		if _, err = w.Write(head); err != nil {
			return err
		}
	}
	_, err = w.Write(data)
	return err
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
	if q.recorded {
		if q.run, err = s.announcedRecording(ctx, q); err != nil {
			return a, err
		}
	}
	r, err := s.open(ctx, q)
	if err != nil {
		return a, err
	}
	if q.recorded && (q.kind == multivariantFile || q.kind == mediaPlaylistFile && (q.timeline || q.finished)) {
		a, err = s.answerRecording(ctx, r, q, query)
	} else {
		a, err = r.answer(ctx, q, query)
	}
	return a, cmp.Or(r.validate(), err)
}

// answer returns a file of the run.
func (r *run) answer(ctx context.Context, q request, query string) (a response, err error) {
	if q.kind == multivariantFile {
		return r.index(ctx, q)
	}
	x, err := r.rendition(ctx, q.rendition)
	if errors.Is(err, errNotFound) {
		return r.answerTranscoded(ctx, q, query)
	} else if err != nil {
		return a, err
	}
	a, err = x.answer(ctx, q, query, x.answerMedia)
	var ok bool
	if ok, a.private = r.permits(ctx, q, x); !ok { // only now is it known which tracks the answer can have
		return response{}, errNotFound
	}
	return a, err
}

// answer returns a file of the rendition. media returns its segments and parts.
func (x *rendition) answer(ctx context.Context, q request, query string, media func(context.Context, request) (response, error)) (a response, err error) {
	switch {
	case q.kind == mediaPlaylistFile:
		return x.answerPlaylist(ctx, q, query)
	case x.run.deleted(q.run):
		return a, errNotFound
	case q.kind == initFile:
		a.media, err = x.init(q.file)
		return a, err
	}
	return media(ctx, q)
}

func (x *rendition) answerPlaylist(ctx context.Context, q request, query string) (response, error) {
	if r := x.run; r.recorded {
		if err := r.await(ctx, r.hasEventsLocked); err != nil {
			return response{}, err
		}
	}
	d, valid := parseDirectives(query)
	m, err := x.await(ctx, func(m *playlist.Media) bool {
		valid = valid && d.sequence <= m.Next()+1
		return !valid || d.metBy(m)
	})
	if err != nil {
		return response{}, err
	}
	return d.answer(&m, valid, x.playlist(version{q.run, q.file, d.skip && q.recorded}))
}

// metBy reports whether a request need not wait for a later version of a playlist.
func (d directives) metBy(m *playlist.Media) bool { return !d.blocking || m.Has(d.sequence, d.part) }

// answer follows the rules for blocking reloads (RFC 8216bis, section 6.2.5.2), and those for caches (appendix B.1).
func (d directives) answer(m *playlist.Media, valid bool, text *document) (response, error) {
	switch {
	case !valid && !m.Ended:
		return response{}, errDirectives
	case d.blocking || m.Ended:
		return response{playlist: text, maxAge: 6 * m.Target}, nil
	}
	return response{playlist: text, maxAge: m.Target / 2}, nil
}

func (x *rendition) init(file string) ([]parts.Part, error) {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	if init := x.inits[file]; init != nil {
		return []parts.Part{{Data: init}}, nil
	}
	return nil, errNotFound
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
