package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/clip"
	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/httpgate"
	"github.com/moqmesh/moqmesh/moq"
)

// clipQuery is the query of a request for a clip.
type clipQuery struct {
	url.Values
	from, to clip.Position
	partial  bool
}

func parseClipQuery(raw string) (q clipQuery, err error) {
	if q.Values, err = url.ParseQuery(raw); err != nil {
		return q, errors.New("the query cannot be read")
	}
	for key := range q.Values {
		if !slices.Contains([]string{"from", "to", "run", "video", "audio", "partial", "later", "jwt"}, key) { // a mistyped "from" would give hours
			return q, fmt.Errorf("unknown parameter %.40q: want from, to, run, video, audio or partial", key)
		}
	}
	if q.from, err = clip.ParsePosition(q.Get("from")); err != nil {
		return q, fmt.Errorf("from: %w", err)
	}
	if q.to, err = clip.ParsePosition(q.Get("to")); err != nil {
		return q, fmt.Errorf("to: %w", err)
	}
	if q.partial, err = strconv.ParseBool(cmp.Or(q.Get("partial"), "0")); err != nil {
		return q, errors.New("partial: want 1 or 0")
	}
	return q, nil
}

// runs returns the runs that a query is about: the one that it names, those from a date on, or else the newest. Our links add
// "later" for the runs that follow the named one.
func (q clipQuery) runs(all []*store.Run) []*store.Run {
	if id := q.Get("run"); id != "" {
		i := slices.IndexFunc(all, func(r *store.Run) bool { return r.ID == id })
		if i < 0 {
			return nil
		}
		if all = all[i:]; !q.Has("later") {
			all = all[:1]
		}
	}
	all = slices.DeleteFunc(all, func(r *store.Run) bool {
		_, _, media := r.Span()
		e := r.Extent()
		return !media || !q.from.Date.IsZero() && e.Last < q.from.Date.UnixMilli() || !q.to.Date.IsZero() && e.First >= q.to.Date.UnixMilli()
	})
	if q.from.Date.IsZero() && q.Get("run") == "" {
		return all[max(len(all)-1, 0):]
	}
	return all
}

// request returns the span of a run that a query names.
func (q clipQuery) request(ctx context.Context, run *store.Run) (req clip.Request, err error) {
	req = clip.Request{To: moq.Unlimited / 2, Video: q.Get("video"), Audio: q.Get("audio"), Partial: q.partial}
	if req.From, _, _ = run.Span(); q.from.Set {
		req.From, err = q.from.In(ctx, run)
	}
	if q.to.Set && err == nil {
		req.To, err = q.to.In(ctx, run)
	}
	return req, err
}

// link returns a reference, relative to the request, with some parameters replaced.
func (q clipQuery) link(replaced map[string]string) string {
	values, _ := url.ParseQuery(q.Encode()) // a copy
	for key, value := range replaced {
		if values.Del(key); value != "" {
			values.Set(key, value)
		}
	}
	return "?" + values.Encode()
}

// position writes a timestamp as seconds since the start of a run.
func position(run *store.Run, timestamp time.Duration) string {
	offset := max(timestamp-run.Zero(), 0)
	return strconv.FormatFloat((offset + time.Microsecond - 1).Truncate(time.Microsecond).Seconds(), 'f', -1, 64)
}

// clip answers with a span of a recording as an MP4 file.
func (s *Server) clip(w http.ResponseWriter, r *http.Request) {
	broadcast, grant, ok := s.authorise(w, r)
	if !ok {
		return
	}
	q, err := parseClipQuery(r.URL.RawQuery)
	if err != nil {
		s.refuse(w, http.StatusBadRequest, err.Error())
		return
	}
	runs := q.runs(s.readable(grant, broadcast))
	if id := q.Get("run"); len(runs) == 0 || id != "" && id != runs[0].ID { // the token was checked for that one
		s.refuse(w, http.StatusNotFound, "no such recording of audio or video")
		return
	}
	run := runs[0]
	req, err := q.request(r.Context(), run)
	if err != nil {
		s.refuseClip(w, err)
		return
	}
	if req.From >= req.To && q.from.Set && q.to.Set {
		s.refuse(w, http.StatusBadRequest, "from is not before to")
		return
	}
	// Players ask for a file many times, by ranges. So a span that still grows or moves gets an address at which it does not.
	if _, end, _ := run.Span(); !run.Ended() && (req.To > end+time.Millisecond || q.from.FromEnd || q.to.FromEnd) {
		if req.From >= end || req.To <= run.Zero() {
			s.refuseClip(w, clip.ErrEmpty)
			return
		}
		w.Header().Set("Location", q.link(map[string]string{"run": run.ID, "from": position(run, req.From), "to": position(run, min(req.To, end))}))
		w.WriteHeader(http.StatusTemporaryRedirect)
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // cutting can take minutes
	ctx, stop := s.guard(r.Context(), grant)
	defer stop()
	d, err := s.clips.download(ctx, run, req)
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(requestTimeout))
	if err != nil {
		s.refuseClip(w, err)
		return
	}
	defer d.close()
	c := d.entry.clip
	describeClip(w.Header(), run, c)
	if next := q.next(runs, c); next != "" {
		w.Header().Set("Link", "<"+next+`>; rel="next"`)
	}
	metered := s.gate.Meter(w, r, grant)
	defer metered.End()
	s.counts.clips.Add(1)
	if err := d.send(metered, r); err != nil {
		s.counts.clipFailed(err)
		s.log.Warn("clip broke off", "broadcast", broadcast, "err", err)
	} else if errors.Is(context.Cause(ctx), httpgate.ErrRevoked) {
		s.log.Info("download ended with its token", "broadcast", broadcast, "subject", grant.Subject)
	}
}

// next returns the reference to the rest of a span that a clip of the first run does not cover; "" = there is none.
func (q clipQuery) next(runs []*store.Run, c *clip.Clip) string {
	switch {
	case c.Rest > 0 && len(runs) == 1:
		return q.link(map[string]string{"run": runs[0].ID, "from": position(runs[0], c.Rest)})
	case c.Rest > 0:
		return q.link(map[string]string{"run": runs[0].ID, "from": position(runs[0], c.Rest), "later": "1"})
	case len(runs) > 1:
		return q.link(map[string]string{"run": runs[1].ID, "from": "", "later": "1"})
	}
	return ""
}

func describeClip(h http.Header, run *store.Run, c *clip.Clip) {
	from, to := position(run, c.From), position(run, c.To)
	name := fmt.Sprintf("%s-%s-%.0f.mp4", strings.TrimSuffix(path.Base("/"+run.Broadcast), ".hang"), run.ID, max(c.From-run.Zero(), 0).Seconds())
	h.Set("Content-Type", "video/mp4")
	h.Set("Content-Disposition", mime.FormatMediaType("inline", map[string]string{"filename": name}))
	h.Set("Cache-Control", "private, no-cache")
	h.Set("ETag", `"`+c.Tag+`"`)
	h.Set("Moqmesh-Run", run.ID)
	h.Set("Moqmesh-From", from)
	h.Set("Moqmesh-To", to)
	if c.Missing != nil {
		h.Set("Moqmesh-Missing", c.Missing.Spans())
	}
}

func (s *Server) refuseClip(w http.ResponseWriter, err error) {
	s.counts.clipFailed(err)
	switch {
	case errors.Is(err, store.ErrDeleted):
		s.refuse(w, http.StatusNotFound, "the recording has been deleted")
	case errors.As(err, new(clip.Missing)):
		s.refuse(w, http.StatusInternalServerError, err.Error()+"; a partial clip (partial=1, or --partial) leaves them out")
	case errors.Is(err, store.ErrUnreadable):
		s.refuse(w, http.StatusInternalServerError, "this span was recorded, but is missing or damaged in the archive")
	case errors.Is(err, clip.ErrEmpty):
		s.refuse(w, http.StatusNotFound, err.Error())
	case errors.Is(err, clip.ErrContainer), errors.Is(err, clip.ErrTooLong):
		s.refuse(w, http.StatusUnprocessableEntity, err.Error())
	case errors.Is(err, errCuts), errors.Is(err, errDownloads), errors.Is(err, errMemory), errors.Is(err, errEvicted):
		s.refuse(w, http.StatusServiceUnavailable, err.Error())
	default: // the store has logged it, with paths that are not for clients
		s.refuse(w, http.StatusServiceUnavailable, "the recording cannot be read now")
	}
}
