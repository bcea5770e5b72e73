package sessions

import (
	"net/netip"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

func TestKindOf(t *testing.T) {
	all := token.Patterns{token.Everything}
	for name, tt := range map[string]struct {
		grant auth.Grant
		role  lite.Role
		want  sessionlog.Kind
	}{
		"peer":                   {auth.Grant{Peer: true, Public: true}, lite.RoleSubscriber, sessionlog.Peer},
		"token to publish":       {auth.Grant{Publish: all, Subscribe: all}, lite.RoleBoth, sessionlog.Publisher},
		"but it only subscribes": {auth.Grant{Publish: all, Subscribe: all}, lite.RoleSubscriber, sessionlog.Viewer},
		"token to subscribe":     {auth.Grant{Subscribe: all}, lite.RoleBoth, sessionlog.Viewer},
		"public":                 {auth.Grant{Public: true, Publish: all, Subscribe: all}, lite.RoleBoth, sessionlog.Publisher},
		"public to read":         {auth.Grant{Public: true, Subscribe: all}, lite.RoleBoth, sessionlog.Viewer},
		"public, publishes only": {auth.Grant{Public: true, Publish: all, Subscribe: all}, lite.RolePublisher, sessionlog.Publisher},
	} {
		if got := kindOf(tt.grant, tt.role); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}

// Without a limit nobody has to prove an address, and half of the limit is for those who have.
func TestHandshakeLimit(t *testing.T) {
	now := time.Now()
	for _, c := range []struct{ limit, before uint64 }{{0, 1000}, {10, 5}, {1, 1}} {
		var g admitter
		g.configure(conf.Admission{Handshakes: c.limit})
		g.observe(now, 1, admission.CPU, admission.Rule{Busy: 0.85})
		free := uint64(0)
		for free < 1000 && !g.unproven(now) && !g.flooded(now, netip.Addr{}) {
			free++
		}
		if free != c.before {
			t.Errorf("limit %d: %d clients came without a proof, want %d", c.limit, free, c.before)
		}
		if c.limit == 10 && g.flooded(now, netip.Addr{}) {
			t.Error("who has proven its address is turned away")
		}
	}
}
