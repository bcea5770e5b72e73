package sessions

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// kindOf classifies a session by its grant and its declared role. A session that may publish
// counts as a publisher unless it declares that it only subscribes. If only public rules let it
// publish, that holds until it first subscribes: see Reads.
func kindOf(g auth.Grant, role lite.Role) sessionlog.Kind {
	switch {
	case g.Peer:
		return sessionlog.Peer
	case role == lite.RolePublisher, role == lite.RoleBoth && len(g.Publish) > 0:
		return sessionlog.Publisher
	}
	return sessionlog.Viewer
}

// viewerOf identifies the viewer who asks for a place: by the holder or id of the token within
// its account, or else by the address.
func viewerOf(g auth.Grant, addr netip.Addr) admission.Viewer {
	switch {
	case g.Holder != "":
		return admission.Viewer{Name: fmt.Sprintf("sub %q %q", ScopeOf(g), g.Holder), Renews: true}
	case g.TokenID != "":
		return admission.Viewer{Name: fmt.Sprintf("jti %q %q", ScopeOf(g), g.TokenID), Renews: true}
	case addr.Is6():
		net, _ := addr.Prefix(64) // browsers change the rest at will
		return admission.Viewer{Name: net.String()}
	default:
		return admission.Viewer{Name: addr.String()}
	}
}

// Seat finds a place for an authorised session, or closes it. Only viewers need a place; publishers
// are held to the limits alone, and peers to nothing.
func (s *Session) Seat(ctx context.Context, e session.Engine, g auth.Grant, role lite.Role) (ok bool) {
	s.viewer = s.table.aliases.resolve(viewerOf(g, s.Request.Remote.Addr()))
	kind := kindOf(g, role)
	reason := s.table.count(s, kind, false)
	if kind == sessionlog.Viewer {
		reason = s.seatViewer(e, reason)
	}
	if reason != "" {
		s.turnAway(ctx, e, reason)
		return false
	}
	if kind == sessionlog.Peer || kind == sessionlog.Publisher && (!g.Public || role == lite.RolePublisher) {
		s.table.admitter.addFeeder(s.Request.Remote.Addr())
	}
	s.ready()
	s.enterTier(g.Tier)
	s.status.Store(&Status{kind, e, g, role})
	return true
}

// seatViewer finds a place for a viewer, or returns why there is none. over is the limit that
// is reached, if any: then the session comes in only if it can take over another one's place.
func (s *Session) seatViewer(e session.Engine, over string) (reason string) {
	reason, guest := s.table.admitter.enter(time.Now(), s.viewer, s.ID, over)
	if guest && over != "" {
		s.table.count(s, sessionlog.Viewer, true)
	}
	if guest {
		s.share(e)
	}
	return reason
}

// share lets a session share a place with another session of the same viewer for Overlap. Then
// one of the two has to go, unless there is room again.
func (s *Session) share(e session.Engine) {
	t := s.table
	heard := make(map[*Session]uint64)
	for _, other := range t.find(t.admitter.seated(s.viewer)...) {
		heard[other] = other.Conn.Stats().PacketsReceived
	}
	time.AfterFunc(t.Overlap, func() {
		var silent []uint64
		for other, before := range heard {
			if other.Conn.Stats().PacketsReceived == before {
				silent = append(silent, other.ID)
			}
		}
		switch goes := t.admitter.settle(s.viewer, s.ID, t.overrun(s), silent); goes {
		case 0:
		case s.ID:
			s.refuse(e, refusedFull)
		default: // the viewer has moved, and its old session is dead
			for _, other := range t.find(goes) {
				other.Conn.Close(session.CodeNoError, "moved")
			}
		}
	})
}

// Reads returns the check for the first subscription of a session that counts as a publisher by
// public rules: from then on it is a viewer and needs a place.
func (s *Session) Reads(e session.Engine) func() bool {
	return sync.OnceValue(func() bool {
		if reason := s.seatViewer(e, ""); reason != "" {
			s.refuse(e, reason)
			return false
		}
		s.is(sessionlog.Viewer)
		return true
	})
}

// EndIdle gives a session that comes to a full relay some time to publish or subscribe, and closes
// it if it does neither: it is a probe of the path. stop cancels that.
func (s *Session) EndIdle(e session.Engine) (stop func() bool) {
	if !s.table.admitter.full() {
		return func() bool { return true }
	}
	return time.AfterFunc(s.table.setupTimeout(), func() {
		if s.Status().Kind != sessionlog.Viewer && e.Offers() == 0 {
			e.Close(session.CodeControlTimeout, "")
		}
	}).Stop
}

// setupTimeout is how long a client may take to say what it wants; listen.timeout, if there is one.
func (t *Table) setupTimeout() time.Duration { return cmp.Or(t.cfg().Listen.Timeout, 24*time.Hour) }

// beginsSilent reports whether the protocol has no SETUP, so that a client is silent until its first request.
func beginsSilent(e session.Engine) bool {
	old, ok := e.(*moqlite.Session)
	return ok && old.Version() > lite.V02 && !old.Version().HasSetup()
}

// speaks waits for a client's first stream and reports whether it came. In versions without SETUP
// only that tells a viewer from a probe of the path, and probes are not refused.
func (s *Session) speaks(ctx context.Context, conn session.Conn) bool {
	ctx, cancel := context.WithTimeout(ctx, s.table.setupTimeout())
	defer cancel()
	var (
		waiting sync.WaitGroup
		spoke   atomic.Bool
	)
	waiting.Go(func() {
		if _, err := conn.AcceptStream(ctx); err == nil {
			spoke.Store(true)
			cancel()
		}
	})
	waiting.Go(func() {
		if _, err := conn.AcceptUniStream(ctx); err == nil {
			spoke.Store(true)
			cancel()
		}
	})
	waiting.Wait()
	return spoke.Load()
}

// turnAway refuses a new session, unless it is a probe of the path.
func (s *Session) turnAway(ctx context.Context, e session.Engine, reason string) {
	if beginsSilent(e) && !s.speaks(ctx, e.Conn()) {
		e.Close(session.CodeControlTimeout, "")
		return
	}
	s.refuse(e, reason)
}

// refuse closes a session for want of room.
func (s *Session) refuse(e session.Engine, reason string) {
	s.table.Refusals.Add(reason)
	s.Log.Debug("session refused", "reason", reason)
	if reason == refusedAddress { // another relay may take it, but waiting does not help
		e.Close(session.CodeTooMany, reason)
		return
	}
	e.Close(httpCode(503), fmt.Sprintf("full; retry-ms=%d", s.table.cfg().Admission.RetryMS))
}
