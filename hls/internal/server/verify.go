package server

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/relay/auth"
)

const (
	// verifyPath answers whether the request in the header originalHeader would be allowed, for nginx's auth_request and the like.
	verifyPath, originalHeader = "/.verify", "X-Original-Uri"
	// runHeader has the id of the run in that answer. As a part of the cache key it keeps index.m3u8 from outliving its run.
	runHeader = "Moqmesh-Run"
)

// serveVerify tells a CDN whether it may answer a viewer from its cache. The CDN's secret counts for nothing here.
func (s *Service) serveVerify(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	id, err := s.verify(r)
	switch {
	case err == nil:
		w.Header().Set(runHeader, id)
		w.WriteHeader(http.StatusNoContent)
	case errors.As(err, new(*auth.Refusal)):
		s.gate.Refuse(w, err)
	case message.StatusOf(err) == http.StatusNotFound: // auth_request takes any status but 2xx, 401 and 403 for an error
		http.Error(w, message.Public(err).Text, http.StatusForbidden)
	default:
		s.fail(w, err)
	}
}

// verify returns the id of the run from which the server would answer the original request.
func (s *Service) verify(r *http.Request) (id string, err error) {
	var q message.Request
	u, err := url.ParseRequestURI(r.Header.Get(originalHeader))
	ok := err == nil
	if ok {
		q, ok = message.ParseRequest(u.Path)
	}
	if !ok {
		return "", &auth.Refusal{Status: http.StatusForbidden, Code: auth.CodePath, Err: errors.New("X-Original-URI names nothing of HLS")}
	}
	if _, err := s.authorizeViewer(r, &q); err != nil {
		return "", err
	}
	httpserve.Claim(r, q.Broadcast)
	id, err = patiently(r.Context(), q, func() (string, error) { return s.servedRun(r.Context(), q) })
	_, refusal := s.authorizeViewer(r, &q) // it may have waited
	return id, cmp.Or(refusal, err)
}

// servedRun returns the id of the run that a request is for, unless that run or segment is no longer served.
func (s *Service) servedRun(ctx context.Context, q message.Request) (id string, err error) {
	if q.Kind == message.ThumbnailFile {
		a, err := s.answerThumbnail(ctx, q)
		return a.Run, err
	}
	if q.Within != "" || q.TimelineID != "" || q.Span != nil {
		r, err := s.openNamedRun(ctx, q)
		if err != nil {
			return "", err
		}
		return r.ID, r.Validate()
	}
	if q.Recorded {
		return s.announcedRecording(ctx, q)
	}
	st, err := s.openStream(ctx, q)
	if err != nil {
		return "", err
	}
	id, err = st.Verify(ctx, q)
	return id, cmp.Or(st.Validate(), err)
}
