package control

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

type servingRequest struct {
	Region string `query:"region" maxLength:"63" doc:"where this region has an ingest, an HLS server or a server of moqmesh up, only its own count"`
}

type servingDocument struct {
	CacheControl string `header:"Cache-Control"`
	Body         servingBody
}

type servingBody struct {
	Status string `json:"status" doc:"always ok"`
}

// notServing describes the refusal of the call that serving answers.
var notServing = map[string]string{"503": "Viewers or encoders cannot be served; detail says why"}

// serving answers from memory, since anybody may call it at any rate.
func (s *Server) serving(_ context.Context, in *servingRequest) (*servingDocument, error) {
	if reasons := s.outages(time.Now(), in.Region); len(reasons) > 0 {
		return nil, problem(http.StatusServiceUnavailable, strings.Join(reasons, "; "))
	}
	return &servingDocument{CacheControl: "no-store", Body: servingBody{Status: "ok"}}, nil
}

// outages returns what keeps viewers or encoders from being served. The texts are public, and name nothing of the deployment.
func (s *Server) outages(now time.Time, region string) (reasons []string) {
	is, services := s.tracker.Serving(now), s.services.registry.States(now)
	for _, check := range []struct {
		passed bool
		reason string
	}{
		{!is.CutOff, "the control API is cut off"},
		{is.Seats && s.docs.Up(), "the store seats no new viewers"},
		{is.Viewers, "no relay takes new viewers"},
		{is.Publishers, "no relay takes publishers"},
		{services.Serve(apitypes.IngestService, region), "no ingest works"},
		{services.Serve(apitypes.HLSService, region), "no HLS server works"},
		{!s.ownCertificateExpired(now) && frontServes(s.tracker.Hosts(now), region), "a certificate has expired"},
	} {
		if !check.passed {
			reasons = append(reasons, check.reason)
		}
	}
	return reasons
}

func (s *Server) ownCertificateExpired(now time.Time) bool {
	return expiry.Report(now, s.certs.Credentials()).Outage()
}

// frontServes reports whether a server of "moqmesh up" can serve, of a region or of any. It is true if none reports.
func frontServes(hosts []fleet.Part, region string) bool {
	servers := slices.DeleteFunc(hosts, func(p fleet.Part) bool {
		return p.Role != fleet.FrontPart || p.Node != apitypes.FrontService || region != "" && p.Region != region
	})
	return len(servers) == 0 || slices.ContainsFunc(servers, func(p fleet.Part) bool { return !p.Outage() })
}
