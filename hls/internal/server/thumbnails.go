package server

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/audience"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/thumbnails"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// thumbnailShare divides limits.memory to give the size of the cache of thumbnails, which comes on top.
const thumbnailShare = 16

var (
	errNotLive     = &message.StatusError{Status: http.StatusNotFound, Text: "the broadcast is not live"}
	errNoThumbnail = &message.StatusError{Status: http.StatusServiceUnavailable, Text: "no transcoder makes thumbnails of this broadcast"}
	errJustOpened  = &message.StatusError{Status: http.StatusServiceUnavailable, Text: "the stream has only just been made public"}
	errNoAnswer    = &message.StatusError{Status: http.StatusServiceUnavailable, Text: "the transcoder has not answered for the current publisher"}

	thumbnailRefusals = map[thumbnail.Refusal]*message.StatusError{
		thumbnail.NoVideo:     {Status: http.StatusNotFound, Text: "the broadcast has no video"},
		thumbnail.Unsupported: {Status: http.StatusNotFound, Text: "the broadcast has no video in H.264, H.265, VP9 or AV1 up to 4096x2304"},
		thumbnail.NoKeyFrame:  {Status: http.StatusServiceUnavailable, Text: "the broadcast has sent no key frame in time"},
		thumbnail.Undecodable: {Status: http.StatusBadGateway, Text: "the broadcast's key frame cannot be decoded"},
		thumbnail.Busy:        {Status: http.StatusServiceUnavailable, Text: "the transcoder is making as many thumbnails as it may, and this account has its share"},
	}
)

// answerThumbnail returns that of a live broadcast. It starts no stream, so this server reads none of the media.
func (s *Service) answerThumbnail(ctx context.Context, q message.Request) (message.Response, error) {
	if time.Since(q.Since) < rights.ThumbnailAge {
		return message.Response{}, errJustOpened
	}
	image, err := s.thumbnails.Get(ctx, q.Broadcast)
	if err != nil {
		return message.Response{}, s.thumbnailError(err)
	}
	return message.Response{Media: []parts.Part{{Data: image.JPEG}}, Run: image.Run}, nil
}

// thumbnailError returns what a client is told of an error of the cache.
func (s *Service) thumbnailError(err error) error {
	refusal, _ := errors.AsType[thumbnail.Refusal](err)
	switch {
	case thumbnailRefusals[refusal] != nil:
		return thumbnailRefusals[refusal]
	case s.host.Ready() != nil:
		return message.ErrNoRelay
	case errors.Is(err, thumbnails.ErrNotLive):
		return errNotLive
	case errors.Is(err, thumbnails.ErrNoWorker):
		return errNoThumbnail
	}
	return errNoAnswer
}

// checkTraffic stands in for countViewer, since whoever loads a thumbnail is no viewer and keeps no seat. It refuses those
// without a token whose account is cut off.
func (s *Service) checkTraffic(grant auth.Grant) error {
	if grant.Public && s.audience.CutsOff(grant.Scope) {
		return &auth.Refusal{Status: http.StatusForbidden, Code: httpgate.CodeAccountLimit, Err: audience.ErrFull}
	}
	return nil
}

// adviseRetry says when to ask again for a thumbnail that is not available now.
func adviseRetry(h http.Header, q message.Request, err error) {
	if q.Kind == message.ThumbnailFile && message.StatusOf(err) == http.StatusServiceUnavailable {
		h.Set("Retry-After", "5")
	}
}

// setThumbnailHeaders sets the headers of a thumbnail. If it is public, shared caches may keep it.
func setThumbnailHeaders(a message.Response, h http.Header, public bool) {
	control := "private"
	if public {
		control = "public"
	}
	h.Set("Cache-Control", control+", max-age="+strconv.Itoa(int(thumbnails.MaxAge/time.Second)))
	h.Set("Content-Length", strconv.Itoa(parts.Size(a.Media)))
	h.Set("Content-Type", "image/jpeg")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set(runHeader, a.Run)
}
