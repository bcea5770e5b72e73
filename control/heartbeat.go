package control

import (
	"bytes"
	"context"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/onair"
	"github.com/moqmesh/moqmesh/control/internal/planning"
	"github.com/moqmesh/moqmesh/control/internal/playback"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// agentAPI has the handlers for what agents and relays call.
type agentAPI struct {
	docs      *agentdocs.Cache
	tracker   *tracker.Tracker
	pins      *tracker.Pins
	enforcers *agentdocs.Enforcers
	handouts  *agentdocs.Handouts
	agents    *onair.Agents
	playback  *playback.Reports
	planning  *planning.Service
	raise     func([]fleet.Alert)
	warn      warnFunc
}

type rawBody struct{ RawBody []byte }

type beatReply struct{ Body heartbeat.Reply }

// maxSkew is how far an agent's clock may be off before a warning.
const maxSkew = time.Second

// heartbeat is answered from memory.
func (s agentAPI) heartbeat(ctx context.Context, in *rawBody) (*beatReply, error) {
	b, err := heartbeat.Decode(bytes.NewReader(in.RawBody))
	if err != nil {
		return nil, problem(http.StatusBadRequest, err.Error())
	}
	if err := checkNode(ctx, b.Node); err != nil {
		return nil, err
	}
	now, read := time.Now(), s.docs.LastRead()
	t, has := s.docs.Snapshot(), s.handouts.Reported(b, read)
	out, err := s.tracker.Beat(now, b, t.Issued(has))
	s.raise(out.Alerts)
	if err != nil {
		s.warn(now, "agents", err.Error(), "agent refused", "reason", err.Error())
		return nil, problem(http.StatusBadRequest, err.Error())
	}
	s.pins.Record(b)
	s.enforcers.Heard(now, b)
	if m := callerOf(ctx).member; m != nil {
		s.enforcers.HeardMember(m.ID, m.SecretHash)
	}
	s.agents.Heard(now, b.Node, b.RelayOK)
	if b.Live != nil {
		s.playback.Listed(now, b.Node, b.Live.Added)
	}
	if skew := out.Behind; skew.Abs() > maxSkew {
		s.warn(now, "clock of "+b.Node, "", "the clock of an agent is off", "node", b.Node, "dur", skew.Round(time.Millisecond))
	}
	reply := out.Reply
	reply.Store = s.docs.StoreName()
	if t.Foreign(has) {
		s.tracker.NoteForeign(now)
	}
	s.handouts.Fill(now, t, b, has, out.Upstream, &reply)
	if reply.Warning != "" {
		s.warn(now, "relay "+b.Node, reply.Warning, "something is wrong with a relay", "node", b.Node, "reason", reply.Warning)
	}
	return &beatReply{reply}, nil
}
