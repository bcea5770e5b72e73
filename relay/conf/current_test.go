package conf

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/config"
)

// Names and values of moq-relay 0.22 set ours, without a warning.
func TestNamesOfToday(t *testing.T) {
	for _, tt := range []struct {
		file string
		env  map[string]string
		get  func(Relay) any
		want any
	}{
		{file: `cluster.api.url = "https://a/peers"`, get: func(r Relay) any { return r.Cluster.ConnectAPI }, want: "https://a/peers"},
		{env: map[string]string{"MOQ_CLUSTER_API_URL": "p.json"}, get: func(r Relay) any { return r.Cluster.ConnectAPI }, want: "p.json"},
		{file: `limits.client.announces = 7`, get: func(r Relay) any { return r.Limits.AnnouncementsPerSession }, want: uint64(7)},
		{file: `limits.client.announces = 0`, get: func(r Relay) any { return r.Limits.AnnouncementsPerSession }, want: uint64(1)},
		{file: `quic.ping_interval = "1s"`, get: func(r Relay) any { return r.QUIC.KeepAlive }, want: time.Second},
		{file: `quic.idle_timeout = "2s"`, get: func(r Relay) any { return r.QUIC.KeepAlive }, want: 600 * time.Millisecond},
		{file: `quic.idle_timeout = "none"`, get: func(r Relay) any { return r.QUIC.IdleTimeout }, want: time.Duration(0)},
		{file: `cache.capacity = "none"`, get: func(r Relay) any { return r.Cache.Capacity }, want: config.Amount{}},
		{file: `quic.congestion_control = "kbr"`, get: func(r Relay) any { return r.QUIC.Congestion }, want: Congestion("delay")},
		{file: `quic.congestion_control = "cubic"`, get: func(r Relay) any { return r.QUIC.Congestion }, want: Congestion("loss")},
		{file: `listen.tcp = {bind = ":1", tls = true}`, get: func(r Relay) any { return r.Listen.TCP }, want: ListenTCP{TLS: ":1"}},
		{file: `listen.tcp = {bind = ":1", tls = false}`, get: func(r Relay) any { return r.Listen.TCP }, want: ListenTCP{Bind: ":1"}},
		{file: `listen.tcp.bind = ":1"`, env: map[string]string{"MOQ_LISTEN_TCP_TLS": "true"}, get: func(r Relay) any { return r.Listen.TCP }, want: ListenTCP{TLS: ":1"}},
		{file: `web.https.listen = ":443"`, get: func(r Relay) any { return r.Web.HTTPS.Listen }, want: config.HostPort(":443")},
	} {
		r, rep, err := sources{args: minimal, file: tt.file, env: tt.env}.load()
		if got := tt.get(r); err != nil || len(rep.Warnings) > 0 || !cmp.Equal(got, tt.want) {
			t.Errorf("%s%v: %v, %v, warnings %v; want %v", tt.file, tt.env, got, err, rep.Warnings, tt.want)
		}
	}
}

// What we lack is called so, and not unknown. It stops the start unless it only tunes.
func TestWhatTodayLacks(t *testing.T) {
	for file, want := range map[string]struct {
		text  string
		stops bool
	}{
		"[listen.reset]\nsecret = \"k\"":             {"listen.reset.secret: has no effect in moqmesh", false},
		"[limits.peer.quic]\nmax_streams = 9":        {"limits.peer.quic.max_streams: has no effect in moqmesh", false},
		"[stats]\nmode = \"off\"":                    {"stats.mode: has no effect in moqmesh", false},
		"[limits.client]\ntracks = 9":                {"limits.client.tracks: not supported by moqmesh", true},
		"[cluster.api]\nroot = [\"ca.pem\"]":         {"cluster.api.root: not supported by moqmesh", true},
		"[cluster.listen]\nbind = \":1\"":            {"cluster.listen.bind: not supported by moqmesh", true},
		"[kixel]\nmetadata = {a = \"b\"}":            {"kixel.metadata: not supported by moqmesh", true},
		`listen.tcp.tls = true`:                      {"listen.tcp.tls: true needs listen.tcp.bind", true},
		`listen.version = ["moq-transport-23"]`:      {"listen.version: moq-transport-23 is not supported by moqmesh", true},
		`cluster.connect = [{url = "a", root = ""}]`: {"root is not supported by moqmesh", true},
	} {
		_, rep, err := sources{args: minimal, file: file}.load()
		said := err
		if !want.stops {
			said = rep.Warnings.Err()
		}
		if (err != nil) != want.stops || said == nil || !strings.Contains(said.Error(), want.text) {
			t.Errorf("%s: error %v, warnings %v; want %+v", file, err, rep.Warnings, want)
		}
	}
}

func TestVersionThatWeLackIsLeftOut(t *testing.T) {
	r, rep := mustLoad(t, sources{args: minimal, file: `listen.version = ["moq-transport-23", "moq-transport-22"]`})
	if !cmp.Equal(r.Listen.Version, []Version{"moq-transport-22"}) || len(rep.Warnings) != 1 {
		t.Errorf("offers %v with the warnings %v, want draft 22 and one warning", r.Listen.Version, rep.Warnings)
	}
}
