package control

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/alerting"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

type channelTest struct{ Body apitypes.ChannelTestBody }

// ChannelResult is what became of a test alert.
type ChannelResult = apitypes.ChannelResult

// errNoChannel is returned to who wants to test what is not there.
var errNoChannel = problem(409, "there is no channel for alerts: name one in the fleet file, under alerts").as(codeNotConfigured)

// testAlert sends a test alert to every channel, from this instance.
func (s fleetAPI) testAlert(ctx context.Context, _ *nothing) (*channelTest, error) {
	out := new(channelTest)
	out.Body.Channels = []ChannelResult{}
	for _, r := range s.alerts.Test(ctx, time.Now()) {
		v := ChannelResult{Name: r.Name}
		if r.Err != nil {
			v.Error = r.Err.Error()
		}
		out.Body.Channels = append(out.Body.Channels, v)
	}
	if len(out.Body.Channels) == 0 {
		return nil, errNoChannel
	}
	return out, nil
}

type ackRequest struct {
	Name string `path:"name" maxLength:"63" doc:"id of the relay, service or region; the scope of an account; or store, fleet or recording"`
}

func (s fleetAPI) acknowledge(ctx context.Context, in *ackRequest) (*struct{}, error) {
	err := s.alerts.Acknowledge(ctx, now(), in.Name)
	if errors.Is(err, alerting.ErrNotActive) {
		err = problem(http.StatusNotFound, err.Error())
	}
	return nil, err
}

// raise passes on the tracker's alerts, with names for those about accounts.
func (s *Server) raise(all []fleet.Alert) {
	if t := s.docs.Snapshot(); t != nil && slices.ContainsFunc(all, func(a fleet.Alert) bool { return a.Scope != "" }) {
		alerting.Name(all, t.Shared, s.tracker.Published())
	}
	s.alerts.Raise(all)
}
