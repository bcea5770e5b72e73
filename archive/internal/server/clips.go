package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
)

// clipQuery is the query of a request for a clip.
type clipQuery struct {
	url.Values
	from, to position.Position
	partial  bool
	download bool
	single   bool // the download is one file, even if the span goes on
	list     bool
	offAir   bool // a run is wanted with what it sent as a standby
}

func parseClipQuery(raw string) (q clipQuery, err error) {
	if q.Values, err = url.ParseQuery(raw); err != nil {
		return q, errors.New("the query cannot be read")
	}
	for key := range q.Values {
		if !slices.Contains([]string{"from", "to", "run", "timeline", "video", "audio", "partial", "download", "list", "off_air", "later", "jwt"}, key) { // a mistyped "from" would give hours
			return q, fmt.Errorf("unknown parameter %.40q: want from, to, run, timeline, video, audio, partial, download, list or off_air", key)
		}
	}
	if q.Get("run") != "" && q.Get("timeline") != "" {
		return q, errors.New("want run or timeline, not both")
	}
	q.from, err = position.Parse(q.Get("from"))
	if err != nil {
		return q, fmt.Errorf("from: %w", err)
	}
	q.to, err = position.Parse(q.Get("to"))
	if err != nil {
		return q, fmt.Errorf("to: %w", err)
	}
	if q.partial, err = strconv.ParseBool(cmp.Or(q.Get("partial"), "0")); err != nil {
		return q, errors.New("partial: want 1 or 0")
	}
	q.list, err = strconv.ParseBool(cmp.Or(q.Get("list"), "0"))
	if err != nil {
		return q, errors.New("list: want 1 or 0")
	}
	if q.Get("download") == singleFile {
		q.download, q.single = true, true
	} else if q.download, err = strconv.ParseBool(cmp.Or(q.Get("download"), "0")); err != nil {
		return q, errors.New("download: want 1, 0 or " + singleFile)
	}
	q.offAir, err = strconv.ParseBool(cmp.Or(q.Get("off_air"), "0"))
	if err != nil || q.offAir && q.Get("run") == "" {
		return q, errors.New("off_air: want 1 or 0, together with run")
	}
	return q, nil
}

// wantsAllFiles reports whether the answer goes on beyond the first file.
func (q clipQuery) wantsAllFiles() bool { return q.list || q.download && !q.single }

// sources returns what a query is about: the run or timeline that it names, the timelines from a date on, or else the newest. Our
// links add "later" for those that follow the named one.
func (q clipQuery) sources(runs []*store.Run) (all []clip.Source) {
	if q.Get("run") == "" {
		all = clip.Timelines(runs)
	} else {
		for _, run := range runs {
			if q.offAir {
				all = append(all, clip.OfRun(run))
			} else if aired, ok := clip.OnAir(run); ok {
				all = append(all, aired)
			}
		}
	}
	all = slices.DeleteFunc(all, func(s clip.Source) bool { return !s.Has(q.concerns) })
	if id := cmp.Or(q.Get("run"), q.Get("timeline")); id != "" {
		i := slices.IndexFunc(all, func(s clip.Source) bool { return cmp.Or(s.Timeline, s.Last().ID) == id })
		if i < 0 { // the token may be for that run alone
			return nil
		} else if q.Has("later") {
			return all[i:]
		}
		return all[i : i+1]
	}
	if !q.from.Date.IsZero() || len(all) == 0 {
		return all
	}
	newest := all[0]
	for _, s := range all {
		if run := s.Last(); run.TimelineID() == s.Timeline && store.Newest([]*store.Run{newest.Last(), run}) == run {
			newest = s
		}
	}
	return []clip.Source{newest}
}

// concerns reports whether a run has audio or video, and was recorded between the dates of the query.
func (q clipQuery) concerns(run *store.Run) bool {
	_, _, media := run.Span()
	e := run.Extent()
	return media && (q.from.Date.IsZero() || e.Last >= q.from.Date.UnixMilli()) && (q.to.Date.IsZero() || e.First < q.to.Date.UnixMilli())
}

// request returns the positions of a source that a query names.
func (q clipQuery) request(ctx context.Context, source clip.Source) (req clip.Request, err error) {
	req = clip.Request{To: clip.NoEnd, Video: q.Get("video"), Audio: q.Get("audio"), Partial: q.partial}
	if req.From, _ = source.Extent(); q.from.Set {
		req.From, err = source.Locate(ctx, q.from)
	}
	if q.to.Set && err == nil {
		req.To, err = source.Locate(ctx, q.to)
	}
	return req, err
}

var errOutsideRange = errors.New("the token is for another part of this recording")

// confine cuts a request down to the range that its token opens.
func confine(ctx context.Context, req clip.Request, source clip.Source, granted position.Range) (clip.Request, error) {
	if granted == (position.Range{}) {
		return req, nil
	}
	most, err := clipQuery{from: granted.From, to: granted.To}.request(ctx, source)
	if err != nil {
		return req, err
	}
	req.From, req.To = max(req.From, most.From), min(req.To, most.To)
	switch {
	case most.From >= most.To:
		return req, clip.ErrEmpty
	case req.From >= req.To:
		return req, errOutsideRange
	}
	return req, nil
}

// link returns a reference to a source, relative to the request, with some parameters replaced.
func (q clipQuery) link(source clip.Source, replaced map[string]string) string {
	if replaced["timeline"] = source.Timeline; source.Timeline == "" {
		replaced["run"] = source.Last().ID
	}
	values, _ := url.ParseQuery(q.Encode()) // a copy
	for key, value := range replaced {
		if values.Del(key); value != "" {
			values.Set(key, value)
		}
	}
	return "?" + values.Encode()
}

// seconds writes a position in seconds.
func seconds(offset time.Duration) string {
	offset = max(offset, 0)
	return strconv.FormatFloat((offset + time.Microsecond - 1).Truncate(time.Microsecond).Seconds(), 'f', -1, 64)
}

// clip answers with a span of a recording as an MP4 file.
func (s *Server) clip(w http.ResponseWriter, r *http.Request) {
	broadcast, grant, granted, ok := s.authoriseClip(w, r)
	if !ok {
		return
	}
	q, err := parseClipQuery(r.URL.RawQuery)
	if err != nil {
		s.refuse(w, http.StatusBadRequest, err.Error())
		return
	}
	if tokenid.IsClip(grant.TokenID) {
		q.Del("later") // the link to the rest would name other runs
	}
	if q.offAir && !s.owns(r, grant, broadcast) {
		s.refuse(w, http.StatusForbidden, "off_air: what was never on the air is only for the owner of the recording")
		return
	}
	sources := q.sources(s.readable(grant, broadcast))
	if len(sources) == 0 {
		s.refuse(w, http.StatusNotFound, "no such recording of audio or video")
		return
	}
	source := sources[0]
	req, err := q.request(r.Context(), source)
	if err != nil {
		s.refuseClip(w, err)
		return
	}
	if req.From >= req.To && q.from.Set && q.to.Set {
		s.refuse(w, http.StatusBadRequest, "from is not before to")
		return
	}
	if req, err = confine(r.Context(), req, source, granted); err != nil {
		s.refuseClip(w, err)
		return
	}
	if !q.from.FromEnd && !q.to.FromEnd { // those count from what is there
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(requestTimeout + source.Last().Lag()))
		awaitUpload(r.Context(), source, req.To)
	}
	// Players ask for a file many times, by ranges. So a span that still grows or moves gets an address at which it does not.
	if _, end := source.Extent(); source.Growing && (req.To > end+time.Millisecond || q.from.FromEnd || q.to.FromEnd) {
		if req.From >= end || req.To <= 0 {
			s.refuseClip(w, clip.ErrEmpty)
			return
		}
		if source.Single() && !q.Has("later") && !tokenid.IsClip(grant.TokenID) { // such a token is for the source as it is named
			source = clip.OfRun(source.Last())
		}
		w.Header().Set("Location", q.link(source, map[string]string{"from": seconds(req.From), "to": seconds(min(req.To, end))}))
		w.WriteHeader(http.StatusTemporaryRedirect)
		return
	}
	parts := source.Parts(req)
	if len(parts) == 0 {
		s.refuseClip(w, clip.ErrEmpty)
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // cutting can take minutes
	sent := sources[:1]
	if q.wantsAllFiles() {
		sent = sources
	}
	ctx, stop := s.guard(r, grant, sent)
	defer stop()
	d, err := s.clips.download(ctx, parts)
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(requestTimeout))
	if err != nil {
		s.refuseClip(w, err)
		return
	}
	c := d.entry.clip
	if q.list || q.wantsAllFiles() && q.next(sources, c) != "" {
		s.sendFiles(ctx, w, r, grant, &clipFile{q, sources, granted, d})
		return
	}
	defer d.close()
	describeClip(w.Header(), source, c, q.download)
	if next := q.next(sources, c); next != "" {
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

// next returns the reference to the rest of a span that a clip of the first source does not cover; "" = there is none.
func (q clipQuery) next(sources []clip.Source, c *clip.Clip) string {
	switch {
	case c.Rest > 0 && len(sources) == 1:
		return q.link(sources[0], map[string]string{"from": seconds(c.Rest)})
	case c.Rest > 0:
		return q.link(sources[0], map[string]string{"from": seconds(c.Rest), "later": "1"})
	case len(sources) > 1:
		return q.link(sources[1], map[string]string{"from": "", "later": "1"})
	}
	return ""
}

func describeClip(h http.Header, source clip.Source, c *clip.Clip, download bool) {
	disposition := "inline"
	if download {
		disposition = "attachment"
	}
	run, from, to := c.Run(), seconds(c.From), seconds(c.To)
	h.Set("Content-Type", "video/mp4")
	h.Set("Content-Disposition", mime.FormatMediaType(disposition, map[string]string{"filename": fileName(c) + ".mp4"}))
	h.Set("Cache-Control", "private, no-cache")
	h.Set("ETag", `"`+c.Tag+`"`)
	h.Set("Moqmesh-Run", run.ID)
	h.Set("Moqmesh-From", from)
	h.Set("Moqmesh-To", to)
	if source.Timeline != "" && !source.Single() {
		h.Set("Moqmesh-Timeline", source.Timeline)
	}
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
	case errors.Is(err, errOutsideRange):
		s.refuse(w, http.StatusForbidden, err.Error())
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
