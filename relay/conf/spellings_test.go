package conf

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
)

// Releases before 0.15 spelt these otherwise than their keys say.
func TestReleasedFlagsAndVariables(t *testing.T) {
	for _, tt := range []struct {
		args []string
		env  map[string]string
		want func(Relay) any
		is   any
	}{
		{args: []string{"--server-bind=:1"}, want: func(r Relay) any { return r.Listen.Bind }, is: config.HostPort(":1")},
		{args: []string{"--listen", ":1"}, want: func(r Relay) any { return r.Listen.Bind }, is: config.HostPort(":1")},
		{env: map[string]string{"MOQ_SERVER_BIND": ":1"}, want: func(r Relay) any { return r.Listen.Bind }, is: config.HostPort(":1")},
		{env: map[string]string{"MOQ_SERVER_TLS_GENERATE": "a,b"}, want: func(r Relay) any { return r.Listen.TLS.Generate }, is: []string{"a", "b"}},
		{args: []string{"--client-connect-timeout=3s"}, want: func(r Relay) any { return r.Connect.Timeout }, is: 3 * time.Second},
		{args: []string{"--client-reconnect=false"}, want: func(r Relay) any { return r.Connect.Once }, is: true},
		{args: []string{"--websocket-enabled=false"}, want: func(r Relay) any { return r.Connect.WebSocket.Enabled }, is: false},
		{env: map[string]string{"MOQ_CLIENT_WEBSOCKET_DELAY": "1s"}, want: func(r Relay) any { return r.Connect.WebSocket.Delay }, is: time.Second},
		{args: []string{"--client-tls-disable-verify"}, want: func(r Relay) any { return r.Connect.TLS.Insecure }, is: true},
		{args: []string{"--server-quic-max-streams", "7"}, want: func(r Relay) any { return r.QUIC.MaxStreams }, is: uint64(7)},
		{args: []string{"--client-max-streams", "7"}, want: func(r Relay) any { return r.QUIC.MaxStreams }, is: uint64(7)},
		{args: []string{"--tls-disable-verify"}, want: func(r Relay) any { return r.Connect.TLS.Insecure }, is: true},
		{args: []string{"--tls-root=a.pem"}, want: func(r Relay) any { return r.Connect.TLS.Root }, is: []string{"a.pem"}},
		{args: []string{"--auth-tls-root=a.pem"}, want: func(r Relay) any { return r.Connect.TLS.Root }, is: []string{"a.pem"}},
		{args: []string{"--backoff-max=9s"}, want: func(r Relay) any { return r.Connect.Backoff.Max }, is: 9 * time.Second},
		{env: map[string]string{"MOQ_GOAWAY_REDIRECT": "ignore"}, want: func(r Relay) any { return r.Connect.Goaway.Redirect }, is: Redirect("ignore")},
		{args: []string{"--auth-domain=a.example", "--auth-domain=b.example"}, want: func(r Relay) any { return r.Auth.Domains }, is: []string{"a.example", "b.example"}},
		{args: []string{"--auth-public", ""}, want: func(r Relay) any { return r.Auth.Public }, is: Rules{""}},
		{args: []string{"--drain-timeout=0"}, want: func(r Relay) any { return r.DrainTimeout }, is: time.Duration(0)},
	} {
		args := tt.args
		if tt.env["MOQ_SERVER_TLS_GENERATE"] == "" {
			args = append([]string{"--listen-tls-generate=localhost"}, args...)
		}
		if tt.args == nil || tt.args[0] != "--auth-public" {
			args = append(args, "--auth-public=**")
		}
		r, _ := mustLoad(t, sources{args: args, env: tt.env})
		if got := tt.want(r); !reflect.DeepEqual(got, tt.is) {
			t.Errorf("%q %v: got %#v, want %#v", tt.args, tt.env, got, tt.is)
		}
	}
}

// Values that the Rust relay starts with, and those of environment files that keep their quotes.
func TestSpellings(t *testing.T) {
	base := "[listen]\nbind = ':1'\ntls.generate = 'localhost'\n[auth]\npublic = '**'\n"
	r, _ := mustLoad(t, sources{file: base + "[log]\nlevel = 'INFO'\n[cache]\ncapacity = '512mb'\nduration = '5 Min'\n[web]\nws = 0\n[quic]\ngso = 'No'\nmax_streams = '7'\n"})
	if r.Log.Level != "info" || r.Cache.Capacity.Bytes != 512e6 || r.Cache.Duration != 5*time.Minute || r.Web.WS || r.QUIC.GSO || r.QUIC.MaxStreams != 7 {
		t.Errorf("file: %+v, %+v, %+v, %+v", r.Log, r.Cache, r.Web, r.QUIC)
	}
	r, _ = mustLoad(t, sources{args: minimal, env: map[string]string{
		"MOQ_LOG_LEVEL": "4", "MOQ_WEB_WS": "0", "MOQ_CACHE_CAPACITY": "8g", "MOQ_CACHE_HEADROOM": " 2GIB", "MOQ_QUIC_CONGESTION_CONTROL": "LOSS",
		"MOQ_GOAWAY_REDIRECT": `"same_host"`, "MOQ_QUIC_MAX_STREAMS": "+100", "MOQ_AUTH_KEY": "'/etc/key.jwk'\r", "MOQ_CONNECT": " https://a/ ",
		"MOQ_CLUSTER_MESH": "NO",
	}})
	if r.Log.Level != "debug" || r.Web.WS || r.Cache.Capacity.Bytes != 8e9 || r.Cache.Headroom.Bytes != 2<<30 || r.QUIC.Congestion != "loss" ||
		r.Connect.Goaway.Redirect != "same-host" || r.QUIC.MaxStreams != 100 || r.Auth.Key != "/etc/key.jwk" || r.Connect.URL != "https://a/" || r.Cluster.Mesh != (Mesh{}) {
		t.Errorf("variables: %+v", r)
	}
	_, _, err := sources{args: minimal, env: map[string]string{"MOQ_CACHE_DURATION": "5M"}}.load()
	if err == nil || !strings.Contains(err.Error(), "MOQ_CACHE_DURATION: found \"5M\"") || !strings.Contains(err.Error(), "M could be minutes or months") {
		t.Errorf("5M: %v", err)
	}
}

// In a file, too, a text may hold a list where no entry has commas of its own.
func TestListsInATextOfAFile(t *testing.T) {
	r, _ := mustLoad(t, sources{file: `
listen.version = "moq-lite-05, moq-lite-04"
listen.tls.generate = "localhost, 127.0.0.1 "
auth.public = "a,b/**"
cluster.connect = "https://a/, https://b/?cost=2"
cluster.internal_peers = "10.0.0.0/8, ::1"
connect.tls.root = "a,b.pem"
quic.max_streams = 100.0
`})
	if len(r.Listen.Version) != 2 || !slices.Equal(r.Listen.TLS.Generate, []string{"localhost", "127.0.0.1"}) || !slices.Equal(r.Auth.Public, Rules{"a,b/**"}) ||
		len(r.Cluster.Connect) != 2 || r.Cluster.Connect[1].URL != "https://b/?cost=2" || len(r.Cluster.InternalPeers) != 2 ||
		!slices.Equal(r.Connect.TLS.Root, []string{"a,b.pem"}) || r.QUIC.MaxStreams != 100 {
		t.Errorf("read %+v", r)
	}
}

// A comma too many opens nothing: alone, an empty text is the older spelling for everything.
func TestCommaTooMany(t *testing.T) {
	for text, want := range map[string]Rules{"anon/**,": {"anon/**"}, ",a/**, ,b/**": {"a/**", "b/**"}, "": {""}, ",": nil} {
		r, _, err := sources{args: minimal[:1], env: map[string]string{"MOQ_AUTH_PUBLIC": text}}.load()
		if !slices.Equal(r.Auth.Public, want) || (err == nil) != (want != nil) {
			t.Errorf("MOQ_AUTH_PUBLIC=%q opens %q, %v, want %q", text, r.Auth.Public, err, want)
		}
	}
}
