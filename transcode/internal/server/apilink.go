package server

import (
	"errors"
	"log/slog"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
)

// asService describes the transcoder to its link with the control API.
func (s *Server) asService(log *slog.Logger) apilink.Service {
	check := selfcheck.Check{Credentials: s.link.Credentials, Folder: selfcheck.FolderOf(s.cfg.SessionLog.File), Holds: "session log"}
	return apilink.Service{
		Kind: apitypes.TranscodeService, API: s.cfg.API, SessionLog: s.cfg.SessionLog.File,
		Ready: s.ready, Describe: s.describe, Conditions: check.Report, Apply: s.apply, Log: log,
		Observe: func() apilink.Observer { return s.worker.Observe() },
	}
}

func (s *Server) ready() error {
	if s.cfg.Member.Enabled() && s.rules.Load() == nil {
		return errors.New("the control API has not said which streams to transcode")
	}
	return s.link.Ready()
}

func (s *Server) describe(r *apitypes.ServiceReport) {
	r.Full = s.worker.Full()
	if r.Full {
		r.Encoding = s.worker.Encoding(apitypes.MaxEncoding)
	}
	r.Shortages = s.shortages.Recent(time.Now())
	if rules := s.rules.Load(); rules != nil {
		r.RulesRev = &rules.Rev
	}
}

func (s *Server) apply(state apitypes.ServiceState) {
	if s.rules.Swap(state.Transcode) != state.Transcode {
		s.worker.Review()
		s.thumbnails.Review()
	}
}

func (s *Server) selects(broadcast string) (stream string, ok bool) {
	if rules := s.rules.Load(); rules != nil {
		stream = rules.Streams[broadcast]
	}
	return stream, stream != "" || s.patterns.Match(broadcast)
}

// meter bills the time for which a rendition is encoded.
func (s *Server) meter(broadcast, stream, rendition string) (end func()) {
	client := usage.Client{Scope: share.Account(broadcast), Subject: broadcast + " " + rendition, Kind: usagerecord.Transcode, Transport: "pipe"}
	if stream != "" {
		client.TokenID = tokenid.New(stream, "transcode")
	}
	_, end = s.usage.Transfer(client)
	return end
}
