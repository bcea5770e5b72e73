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

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// ServeHTTP answers a player, or a CDN.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if httpgate.CORS(w, r, "GET, HEAD") {
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD, OPTIONS")
		s.fail(w, message.ErrMethod)
		return
	}
	if r.URL.Path == verifyPath {
		s.serveVerify(w, r)
		return
	}
	q, ok := message.ParseRequest(r.URL.Path)
	if !ok {
		s.fail(w, message.ErrNotFound)
		return
	}
	if q.Kind == message.MultivariantFile {
		q.Player = message.ParsePlayer(r.URL.RawQuery, r.UserAgent())
	}
	grant, err := s.authorize(r, &q)
	if err != nil {
		s.refuse(w, err)
		return
	}
	httpserve.Claim(r, q.Broadcast)
	s.counts.open.Add(1)
	defer s.counts.open.Add(-1)
	began := time.Now()
	answer, err := patiently(r.Context(), q, func() (message.Response, error) { return s.answer(r.Context(), q, r.URL.RawQuery) })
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
	if errors.Is(err, message.ErrFull) || errors.Is(err, message.ErrBusy) {
		s.counts.full.Add(1)
		s.host.Warn("full", "broadcast refused", "broadcast", q.Broadcast, "err", err, "cure", cureFull)
		w.Header().Set("Retry-After", "5")
	}
	if err != nil {
		adviseRetry(w.Header(), q, err)
		s.fail(w, err)
	}
}

// send writes an answer, or nothing if it returns an error.
func (s *Service) send(w http.ResponseWriter, r *http.Request, q message.Request, grant auth.Grant, a message.Response) error {
	if a.Location != "" { // no cache keeps this: another server has the file itself
		w.Header().Set("Location", a.Location)
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(http.StatusTemporaryRedirect)
		return nil
	}
	body, compressed := bodyOf(a, r)
	end, err := s.sending.begin(w, share.Account(q.Broadcast), body)
	if err != nil {
		return err
	}
	defer end()
	if q.Kind == message.ThumbnailFile {
		setThumbnailHeaders(a, w.Header(), grant.Public)
	} else {
		setHeaders(a, w.Header(), parts.Size(body), compressed, grant.Public && !a.Private)
	}
	metered := s.gate.Meter(w, r, grant)
	defer metered.End()
	for i, p := range body {
		if err := writePart(a, metered, p.Data, i == 0); err != nil {
			break // the client has left
		}
	}
	s.counts.served[q.Kind].Add(1)
	s.counts.bytes.Add(uint64(metered.Sent))
	return nil
}

// writePart writes one part of the body, with the timestamps that the request has asked for.
func writePart(a message.Response, w io.Writer, data []byte, first bool) (err error) {
	var head []byte
	switch {
	case first && a.LateStep > 0:
		head, data = cmaf.DecodeLate(data, a.LateStep)
		head = slices.Concat(cmaf.Shift(head, a.Shift))
	case a.Shift != 0:
		head, data = cmaf.Shift(data, a.Shift)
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
	e := message.Public(err)
	s.counts.failed(e.Status)
	w.Header().Set("Cache-Control", "no-store")
	http.Error(w, e.Text, e.Status)
}

// patiently repeats an attempt to answer while a recording may be changing relays. Players would skip the segment.
func patiently[T any](ctx context.Context, q message.Request, attempt func() (T, error)) (T, error) {
	for began := time.Now(); ; {
		a, err := attempt()
		if !errors.Is(err, message.ErrDetached) && (!q.Recorded || !message.Interrupted(err)) {
			return a, err
		}
		if time.Since(began) >= upstream.ReturnTimeout || timing.Sleep(ctx, upstream.RetryPeriod) != nil {
			return a, message.ErrDetached
		}
	}
}

func (s *Service) answer(ctx context.Context, q message.Request, query string) (message.Response, error) {
	if q.Kind == message.ThumbnailFile {
		return s.answerThumbnail(ctx, q)
	}
	if q.Recorded {
		return s.answerRecorded(ctx, q, query)
	}
	st, err := s.openStream(ctx, q)
	if err != nil {
		return message.Response{}, err
	}
	a, err := st.Answer(ctx, q, query, func(other string) (ok, private bool) { return s.mayWatch(ctx, q, other) })
	return a, cmp.Or(st.Validate(), err)
}

func (s *Service) answerRecorded(ctx context.Context, q message.Request, query string) (message.Response, error) {
	open := func(ctx context.Context, id string) (*recorded.Recording, error) { return s.openRun(ctx, q, id) }
	r, err := s.openNamedRun(ctx, q)
	if err != nil {
		return message.Response{}, err
	}
	a, err := r.Answer(ctx, q, query, open)
	return a, cmp.Or(r.Validate(), err)
}

// openNamedRun returns the recording that a request names, unless its token is for another show.
func (s *Service) openNamedRun(ctx context.Context, q message.Request) (*recorded.Recording, error) {
	r, err := s.openAnyShow(ctx, q)
	if err == nil && q.Span != nil && q.Span.Hides(r.ID) {
		return nil, message.ErrNotFound
	}
	return r, err
}

// openAnyShow is openNamedRun without regard to the span of a ticket.
func (s *Service) openAnyShow(ctx context.Context, q message.Request) (*recorded.Recording, error) {
	if q.TimelineID != "" {
		if q.Within != "" && q.Within != q.TimelineID {
			return nil, message.ErrNotFound
		}
		return s.openTimeline(ctx, q)
	}
	r, err := s.openRun(ctx, q, q.Run)
	if err == nil && q.Within != "" {
		err = r.CheckTimeline(ctx, q.Within)
	}
	return r, err
}

// openRun returns the recording of a run for the viewer of a request; "" = the newest run.
func (s *Service) openRun(ctx context.Context, q message.Request, id string) (_ *recorded.Recording, err error) {
	q.Run = id
	q.Run, err = s.announcedRecording(ctx, q)
	if err != nil {
		return nil, err
	}
	return s.findRecording(q)
}

// maxCacheAge bounds how long other people's caches serve a response after its stream was closed or its recording deleted.
const maxCacheAge = 5 * time.Minute

// Values of headers, shared by all responses.
var (
	playlistType, mediaType = []string{"application/vnd.apple.mpegurl"}, []string{"video/mp4"}
	publicMedia             = []string{"public, " + maxAge(maxCacheAge) + ", immutable"}
	privateMedia            = []string{"private, " + maxAge(maxCacheAge) + ", immutable"}
	varyEncoding, gzipped   = []string{"Accept-Encoding"}, []string{"gzip"}
)

func maxAge(d time.Duration) string {
	return "max-age=" + strconv.Itoa(int(min(d, maxCacheAge)/time.Second))
}

func bodyOf(a message.Response, r *http.Request) (body []parts.Part, compressed bool) {
	switch {
	case a.Playlist == nil:
		return a.Media, false
	case acceptsGzip(r.Header.Get("Accept-Encoding")):
		return []parts.Part{{Data: a.Playlist.Gzipped()}}, true
	}
	return []parts.Part{{Data: a.Playlist.Plain()}}, false
}

// setHeaders sets the headers of the response. If it is public, shared caches may keep it.
func setHeaders(a message.Response, h http.Header, size int, compressed, public bool) {
	h["Content-Length"] = []string{strconv.Itoa(size)}
	if a.Playlist == nil {
		if h["Content-Type"], h["Cache-Control"] = mediaType, privateMedia; public {
			h["Cache-Control"] = publicMedia
		}
		return
	}
	control := "private, "
	if public {
		control = "public, "
	}
	if compressed {
		h["Content-Encoding"] = gzipped
	}
	h["Content-Type"], h["Vary"], h["Cache-Control"] = playlistType, varyEncoding, []string{control + maxAge(a.MaxAge)}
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
