package up

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/token"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

func folderWith(t *testing.T, settings string) state.Folder {
	f := state.Folder(t.TempDir())
	check(t, f.Write(state.SettingsFile, settings))
	check(t, os.Mkdir(f.Path("run"), 0o700))
	return f
}

func TestMistakesHaveTheirPlaces(t *testing.T) {
	for settings, want := range map[string]string{
		`name = "https://live.example.com"`: "up.toml:1:1: name: want a host name",
		`name = "10.0.2.1"`:                 "10.0.2.1 is not a public address",
		`bind = "0.0.0.0"`:                  "up.toml:1:1: bind: needs the name",
		"rtmp_port = 4443":                  "rtmp_port: is the same as port",
		"port = 70000":                      "up.toml:1:1: port: found 70000",
		"[archiv]":                          "did you mean archive",
		"relay = 1":                         "want a table",
		"\ufeff[archive]\r\nretention.age = 'soon'\r": "up.toml:2:11: archive.retention.age: ",
		"[relay]\n\nlimits.sesions = 1":               "up.toml:3:8: relay.limits.sesions: unknown key; did you mean limits.sessions",
		"[control]\nlisten = ':80'":                   "up.toml:2:1: control.listen: is set by moqmesh up",
		"[relay]\nauth = 1":                           "relay.auth.key: is set by moqmesh up",
		"[fleet]\nper_region = 0":                     "up.toml:1:2: fleet: per_region",
	} {
		_, _, err := load(Options{Folder: folderWith(t, settings)})
		wantError(t, err, want)
	}
}

func TestFlagThatOverridesTheFile(t *testing.T) {
	o := Options{Folder: folderWith(t, "port = 7443\nregion = 'eu'"), Flags: map[string]string{"port": "6443", "srt-port": "0"}}
	_, p, err := load(o)
	if check(t, err); fmt.Sprint(p.overriding) != "[port]" {
		t.Errorf("warns of %v, want port", p.overriding)
	}
}

func TestSettingsReachTheParts(t *testing.T) {
	f := folderWith(t, "srt_port = 0\nrtmps_port = 1936\n[archive]\nfolder = '/big'\nretention.age = '7d'\n[relay]\nauth.require_exp = true")
	check(t, f.Save(state.Record{Flags: map[string]string{"name": "Live.Example.com.", "port": "8443"}}))
	record, p, err := load(Options{Folder: f, Flags: map[string]string{"port": ""}})
	check(t, err)
	p.inner, err = p.freePorts()
	check(t, err)
	if len(record.Flags) != 1 {
		t.Errorf("remembered %v, want only the name", record.Flags)
	}
	for key, want := range map[string]string{
		"archive.folder": "/big", "archive.retention.age": "7d", "relay.auth.require_exp": "true", "relay.auth.key": f.Path(state.PublicKey),
		"relay.cluster.node": "https://live.example.com/", "ingest.srt": "<nil>",
		"ingest.member.urls": "[rtmps://live.example.com:1936 rtmp://live.example.com:1935 https://live.example.com/whip/]",
	} {
		part, key, _ := strings.Cut(key, ".")
		if got := fmt.Sprint(p.layers()[part].Merged().Get(key)); got != want {
			t.Errorf("%s has %s = %s, want %s", part, key, got, want)
		}
	}
	check(t, validate(p.standalone("/etc")).Err())
	p.Cert, p.Key = "a.pem", "a.key"
	check(t, validate(p.standalone("/etc")).Err())
}

func TestAffinityIsOnUnlessTurnedOff(t *testing.T) {
	for settings, want := range map[string]bool{"": true, "[fleet]\nper_region = 3": true, "[fleet]\naffinity = false": false} {
		_, p, err := load(Options{Folder: folderWith(t, settings)})
		check(t, err)
		_, content, err := p.layers()[plan.FleetPart].File(plan.FleetPart)
		check(t, err)
		f, err := fleet.Parse(content)
		if check(t, err); f.Affinity != want {
			t.Errorf("with %q the fleet file is %s", settings, content)
		}
	}
}

// Later releases have to read this record.
func TestStateFormat1(t *testing.T) {
	f := folderWith(t, "")
	const stored = `{"format":1,"flags":{"name":"a.example"},"account":{"id":"tn_a","key_id":"first","key":"ak_a"},"stream":{"id":"st_a","key_id":"key_a","key":"sk_a"},
		"member":{"api":"https://b.example/","id":"a","region":"west","url":"https://a.example/","node_token":"nt_a","removed":true}}`
	check(t, f.Write(state.RecordFile, stored))
	record, err := f.Load()
	check(t, err)
	check(t, f.Save(record))
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), "") }
	if saved, _ := f.Read(state.RecordFile); squeeze(saved) != squeeze(stored) {
		t.Errorf("saved again as %s", saved)
	}
	for content, want := range map[string]string{`{"format":2}`: "use a newer program", stored[:40]: "is damaged", "": "is damaged"} {
		check(t, f.Write(state.RecordFile, content))
		_, err := f.Load()
		wantError(t, err, want)
	}
}

func TestPortInUse(t *testing.T) {
	taken, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(loopback)})
	check(t, err)
	defer func() { _ = taken.Close() }()
	s := Settings{Bind: loopback, SRTPort: taken.LocalAddr().(*net.UDPAddr).Port}
	wantError(t, checkPorts(s.publicPorts(false)), fmt.Sprintf("UDP port %d (SRT) is in use", s.SRTPort))
	wantError(t, checkPorts(s.publicPorts(false)), "--srt-port")
}

func TestRouter(t *testing.T) {
	part := func(name string) string {
		addr, _ := serveUntilStop(t, trunkedPart(t, func(w http.ResponseWriter, r *http.Request) {
			if from := r.Header.Get("X-Forwarded-For"); from != "192.0.2.1" || r.Host != "example.com" {
				t.Errorf("%s gets a request from %s for %s", name, from, r.Host)
			}
			_, _ = fmt.Fprint(w, name, " ", r.RequestURI, " ", r.Header.Get("X-Forwarded-Prefix"))
		}))
		return addr
	}
	p := layout{Settings: Settings{WHIPPort: 1}, inner: innerPorts{api: part("api"), relayWeb: part("relay"), hls: part("hls"), archive: part("archive"), whip: part("ingest")}}
	for path, want := range map[string]string{
		"/": "api / ", "/v1/streams?a=b": "api /v1/streams?a=b ", "/hlsx": "api /hlsx ", "/tn_a?ws": "relay /tn_a?ws ", "/fetch/tn_a": "relay /fetch/tn_a ",
		"/hls/tn_a/a%2Fb/index.m3u8": "hls /tn_a/a%2Fb/index.m3u8 /hls", "/archive/clip/x": "archive /clip/x /archive", "/whip/sk_a": "ingest /whip/sk_a ",
		"/whip": "ingest /whip ", "/whip/": "ingest /whip/ ", "/whip/tn_a/cam?token=t": "ingest /whip/tn_a/cam?token=t ", "/whip/whipped": "ingest /whip/whipped ",
		"/whip/whip": "ingest /whip /whip", "/whip/whip/tn_a/cam": "ingest /whip/tn_a/cam /whip", "/whip/tn_a/cam/whip": "ingest /tn_a/cam/whip /whip",
	} {
		r, w := httptest.NewRequest(http.MethodGet, path, nil), httptest.NewRecorder()
		r.Header = http.Header{"X-Forwarded-For": {"10.0.0.1"}, "X-Forwarded-Prefix": {"/forged"}}
		if strings.HasSuffix(path, "?ws") {
			r.Header.Set("Upgrade", "WebSocket")
		}
		if p.router(testSecret, new(parts.Holds)).ServeHTTP(w, r); w.Body.String() != want {
			t.Errorf("%s reaches %q, want %q", path, w.Body, want)
		}
	}
}

func TestEcho(t *testing.T) {
	var out bytes.Buffer
	e := &echo{to: &out, part: "hls", started: new(atomic.Bool)}
	const early = "time=1 level=WARN msg=\"relay does not answer\"\n"
	for _, s := range []string{early, "time=1 level=IN", "FO msg=a\npanic: ", "b\n", early} {
		_, _ = io.WriteString(e, s)
		e.started.Store(true)
	}
	if want := "hls: panic: b\nhls: " + early; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

// A link takes up to eleven minutes to change to a new token.
func TestTokenRenewsWithoutTheAPI(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		key, err := token.GenerateKey("ES256", "k", nil)
		check(t, err)
		m := &machine{layout: &layout{folder: folderWith(t, ""), member: &state.Member{ID: "a"}}}
		check(t, m.signToken(key))
		go func() { _ = m.renewToken(t.Context(), key) }()
		file := token.ScopeFile{Members: map[string]*token.Key{"k": key}}
		for range 24 {
			synctest.Sleep(19 * time.Minute)
			signed, _ := m.folder.Read(state.ClusterToken)
			for _, skew := range []time.Duration{-clockSkew, clockSkew + 11*time.Minute} {
				_, err := file.VerifyMember(time.Now().Add(skew), signed)
				check(t, err)
			}
		}
	})
}

func TestPartThatCannotStartIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notices strings.Builder
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		check(t, launch.Service{Program: "no-such-program", Log: new(launch.Log), Notices: &notices, Again: firstRestart, MaxAgain: lastRestart}.Run(ctx))
		if n := strings.Count(notices.String(), "it starts again in"); n != 11 {
			t.Errorf("%d attempts in a minute, want 11:\n%s", n, &notices)
		}
	})
}
