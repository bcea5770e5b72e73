//go:build e2e

package up

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testpack"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testsend"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const liveName, liveAddr = "live.example.com", "10.7.0.1"

// recipe returns the first match of a group in the manual's page about proxies.
func recipe(t *testing.T, pattern string) string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(golden.Read(t, testtool.Root("docs/tasks/proxy.md")))
	if found == nil {
		t.Fatalf("the page has nothing like %s", pattern)
	}
	return found[1]
}

// recipeBlock returns the fenced block of that page with a first line.
func recipeBlock(t *testing.T, first string) string {
	t.Helper()
	return recipe(t, "(?ms)^```"+regexp.QuoteMeta(first)+"\n(.*?)^```$")
}

func TestBehindNginx(t *testing.T) {
	testProxyRecipe(t, func(s *namedSite, h *testnet.Host) *exec.Cmd {
		const file, certbot = "/etc/nginx/conf.d/moqmesh.conf", "/etc/letsencrypt/live/" + liveName
		ca := testcert.NewCA(t, "certbot")
		pair := ca.Server(t, liveName)
		s.trust(string(ca.PEM()))
		s.writeEtc(certbot+"/fullchain.pem", string(pair.CertPEM))
		s.writeEtc(certbot+"/privkey.pem", string(pair.KeyPEM))
		s.writeEtc(file, recipeBlock(t, "nginx "+file))
		nginx := testtool.Find(t, "nginx", "apt-get install nginx-light")
		return s.on(h, exec.Command(nginx, "-g", "daemon off; error_log stderr;"), "/run", "/var/log/nginx", "/var/lib/nginx")
	})
}

// Caddy gets its own certificate for the same name, from the site's authority.
func TestBehindCaddy(t *testing.T) {
	testtool.LongOnly(t) // the suite has the recipe for nginx
	testProxyRecipe(t, func(s *namedSite, h *testnet.Host) *exec.Cmd {
		const file = "/etc/caddy/Caddyfile"
		s.writeEtc(file, strings.Replace(recipeBlock(t, "caddy "+file), "{\n", "{\n\tcert_issuer acme "+s.authority.Directory+"\n", 1))
		caddy, home := exec.Command(testtool.Find(t, "caddy", "apt-get install caddy"), "run", "--config", file), t.TempDir()
		caddy.Env = append(caddy.Environ(), "XDG_DATA_HOME="+home, "XDG_CONFIG_HOME="+home)
		return s.on(h, caddy)
	})
}

// testProxyRecipe runs a server with the settings of the manual, behind the proxy that a function configures.
func testProxyRecipe(t *testing.T, configure func(*namedSite, *testnet.Host) *exec.Cmd) {
	s := newNamedSite(t, map[string]string{liveName: liveAddr}, nil)
	host := s.addHost("live", liveAddr)
	proxy := configure(s, host)
	m := s.newServer(recipeBlock(t, "toml /var/lib/moqmesh-up/up.toml") + recipeBlock(t, "toml"))
	s.launch(host, m, "up")
	m.AwaitLog(t, "start the proxy")
	front := testproc.Start(t, "proxy", proxy)
	s.awaitReady(m)
	if want := "https://" + liveName + "/"; m.API != want || m.Relay != want {
		t.Errorf("the API is at %s and the relay at %s, want both at %s", m.API, m.Relay, want)
	}

	encoder := s.stream(m, "flv", m.Ingest.RTMP)
	s.watch(m, "moqt", m.Relay)
	s.playInChromium(m)
	testproc.Run(t, "HLS", s.on(s.desk, exec.Command(testproc.Tool(t, "ffmpeg"), "-nostdin", "-v", "error", "-xerror", "-i", m.HLS, "-frames:v", "10", "-f", "null", "-")))
	s.awaitNextPart(m)
	s.downloadClip(m)
	encoder.Stop()
	s.publishOverWHIP(m)

	s.wantUnfinishedBodyRefused()

	guess := func(from *testnet.Host) int {
		status, _ := s.request(from, "GET", m.API+"v1/streams", "", "Authorization", "Bearer ak_wrong")
		return status
	}
	for guesses := 0; guess(s.desk) != http.StatusTooManyRequests; guesses++ {
		if guesses == 1000 {
			t.Fatal("wrong keys are not limited")
		}
	}
	if status := guess(host); status != http.StatusUnauthorized {
		t.Errorf("another client gets the status %d, want 401: it shares the limit of the first", status)
	}

	testproc.Terminate(t, m.Process)
	const secret = "a-token-of-the-test"
	if status, _ := s.request(s.desk, "GET", m.API+"t/"+secret+"/index.m3u8?jwt="+secret, "", "Referer", m.API+secret); status != http.StatusBadGateway {
		t.Errorf("without the server the status is %d, want 502", status)
	}
	front.Stop()
	if log := golden.Read(t, front.LogPath); strings.Contains(log, secret) {
		t.Errorf("the proxy has logged a token:\n%s", log)
	}
	wantViewerAddresses(t, m, "relay", "hls", "archive")
	if log := golden.Read(t, m.dir+"/logs/ingest.log"); !regexp.MustCompile(`whip.*` + deskAddr + `|` + deskAddr + `.*whip`).MatchString(log) {
		t.Errorf("the ingest's log lacks the address of the WHIP encoder:\n%s", log)
	}
}

// wantUnfinishedBodyRefused begins uploads without a key, and never finishes them. A proxy that stores bodies would wait for the rest.
func (s *namedSite) wantUnfinishedBodyRefused() {
	t := s.t
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.roots))
	for _, size := range []int{8 << 20, 1 << 30} {
		raw, err := s.desk.Dial(t.Context(), "tcp", liveAddr+":443")
		must(t, err)
		conn := tls.Client(raw, &tls.Config{RootCAs: roots, ServerName: liveName})
		must(t, conn.SetDeadline(time.Now().Add(testproc.Timeout)))
		_, err = fmt.Fprintf(conn, "POST /v1/fleet/upload HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n", liveName, size)
		must(t, err)
		var sending sync.WaitGroup
		sending.Go(func() { _, _ = conn.Write(make([]byte, 7<<20)) }) // the refusal may interrupt it
		if _, err := conn.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the proxy waits for all of a body of %d bytes", size)
		}
		must(t, raw.Close())
		sending.Wait()
	}
}

// publishOverWHIP sends audio from desk, to the address in the answer, and waits until a viewer gets it. The broadcast has a name of
// its own, so that it need not wait for the end of an earlier one.
func (s *namedSite) publishOverWHIP(m *upMachine) {
	t := s.t
	var publisher struct{ Token string }
	issued := s.await("POST", m.API+"v1/tokens/publisher", `{"stream": "`+m.Stream+`"}`, "Authorization", "Bearer "+m.AccountKey, "Content-Type", "application/json")
	must(t, json.Unmarshal([]byte(issued), &publisher))
	exchange := func(offer string) (string, error) {
		address := m.API + "whip/tn_" + strings.Split(m.AccountKey, "_")[1] + "/live/call"
		return s.await("POST", address, offer, "Authorization", "Bearer "+publisher.Token, "Content-Type", "application/sdp"), nil
	}
	hangUp := testsend.DialWHIPFrom(t, s.desk.ListenUDP(t), exchange, &testpack.RTP{Codec: testpack.Opus}).SendSilence(t)
	defer hangUp()
	s.watch(m, "moqt", m.Relay, "--name", "live/call", "--track", "audio")
}

// playInChromium opens the printed link, and again after UDP has been closed.
func (s *namedSite) playInChromium(m *upMachine) {
	t := s.t
	home := t.TempDir()
	writeWithFolder(t, home+"/.pki/nssdb/root.pem", string(s.authority.IssuerPEM(t)))
	certutil := testtool.Find(t, "certutil", "apt-get install libnss3-tools")
	testproc.Run(t, "trust the authority", exec.Command(certutil, "-d", "sql:"+home+"/.pki/nssdb", "-A", "-n", "root", "-t", "C,,", "-i", home+"/.pki/nssdb/root.pem"))
	b := testbrowser.Launch(t, func(cmd *exec.Cmd) {
		cmd.Env = append(cmd.Environ(), "HOME="+home)
		// WebTransport accepts an authority that the user has added only in this mode.
		cmd.Args = append(cmd.Args, "--webtransport-developer-mode", "--host-resolver-rules=MAP "+liveName+" "+liveAddr)
		s.desk.Place(cmd)
	})
	const stats = `document.querySelector("moq-player")?.stats`
	page := b.OpenURL(t, "watch", m.Watch)
	page.Become(t, stats+`?.frames > 10`)
	// On a busy machine the WebSocket can win the race, so the player starts again without one.
	page.Evaluate(t, `(async () => {
		const player = document.querySelector("moq-player"), parent = player.parentNode;
		player.webSocket = () => "";
		await player.remove();
		parent.append(player);
	})()`, nil)
	page.Become(t, stats+`?.frames > 10 && `+stats+`.transport === "WebTransport"`)
	s.shell(s.desk, `nft 'add table ip office; add chain ip office in { type filter hook input priority 0; }; add rule ip office in udp sport 443 drop'`)
	page.Reload(t)
	page.Become(t, stats+`?.frames > 10 && `+stats+`.transport === "WebSocket"`)
}

// awaitNextPart asks for the part of Low-Latency HLS that a playlist announces, which the server holds until it exists.
func (s *namedSite) awaitNextPart(m *upMachine) {
	s.t.Helper()
	address := m.HLS
	for _, link := range []string{`(?m)^#EXT-X-STREAM-INF.*\n(.+)`, `#EXT-X-PRELOAD-HINT:TYPE=PART,URI="([^"]+)"`} {
		playlist := s.await("GET", address, "")
		found := regexp.MustCompile(link).FindStringSubmatch(playlist)
		if found == nil {
			s.t.Fatalf("nothing like %s in\n%s", link, playlist)
		}
		base, _ := http.NewRequest(http.MethodGet, address, nil)
		next, err := base.URL.Parse(found[1])
		if err != nil {
			s.t.Fatal(err)
		}
		address = next.String()
	}
	if status, part := s.request(s.desk, "GET", address, ""); status != http.StatusOK || !strings.Contains(part, "moof") {
		s.t.Errorf("the next part has the status %d and %d bytes", status, len(part))
	}
}

func (s *namedSite) downloadClip(m *upMachine) {
	s.t.Helper()
	key := []string{"Authorization", "Bearer " + m.AccountKey, "Content-Type", "application/json"}
	var answer struct {
		Recordings []struct{ ID string }
		URL        string
	}
	testproc.Eventually(s.t, "a recording", func() error {
		if err := json.Unmarshal([]byte(s.await("GET", m.API+"v1/recordings", "", key...)), &answer); err != nil || len(answer.Recordings) == 0 {
			return fmt.Errorf("there is none: %w", err)
		}
		return json.Unmarshal([]byte(s.await("POST", m.API+"v1/recordings/"+answer.Recordings[0].ID+"/clip", "{}", key...)), &answer)
	})
	if clip := s.await("GET", answer.URL, ""); !strings.Contains(clip, "mdat") {
		s.t.Errorf("the clip has %d bytes and no media", len(clip))
	}
}

// wantViewerAddresses checks that the session logs of some parts have viewers, and all at the address of desk.
func wantViewerAddresses(t *testing.T, m *upMachine, parts ...string) {
	t.Helper()
	for _, part := range parts {
		viewers := 0
		for line := range strings.Lines(golden.Read(t, m.dir+"/usage/"+part+".jsonl")) {
			if !strings.Contains(line, `"kind":"viewer"`) {
				continue
			}
			if viewers++; !strings.Contains(line, `"`+deskAddr) {
				t.Errorf("%s has a viewer who is not at %s: %s", part, deskAddr, line)
			}
		}
		if viewers == 0 {
			t.Errorf("%s has logged no viewer", part)
		}
	}
}

// The server has the manual's settings for a container, and an IP address in place of the name. A gateway maps its ports as the
// manual's flags say, and does not loop connections back.
func TestMappedPortsOnABareAddress(t *testing.T) {
	t.Parallel()
	const inside, sixDays = "172.17.0.2", 160 * time.Hour
	s := newNamedSite(t, nil, map[string]time.Duration{"shortlived": sixDays})
	gateway, container := s.addHost("gateway", liveAddr), testnet.NewHost(t, "container", inside)
	testnet.Join(t, gateway, container, 0)
	s.shell(container, "ip route add default via "+liveAddr)
	rules := "add table ip nat; add chain ip nat in { type nat hook prerouting priority -100; }" +
		"; add chain ip nat out { type nat hook postrouting priority 100; }; add rule ip nat out oifname to-desk snat to " + liveAddr
	for _, p := range regexp.MustCompile(`-p (\d+):(\d+)/(\w+)`).FindAllStringSubmatch(recipe(t, `(?m)^    (-p .*)`), -1) {
		rules += fmt.Sprintf("; add rule ip nat in iifname to-desk %s dport %s dnat to %s:%s", p[3], p[1], inside, p[2])
	}
	s.shell(gateway, "echo 1 >/proc/sys/net/ipv4/ip_forward; nft '"+rules+"'")

	m := s.newServer(strings.ReplaceAll(recipeBlock(t, "toml up.toml"), liveName, liveAddr) + recipeBlock(t, "toml"))
	s.launch(container, m, "up")
	s.awaitReady(m)
	if got, want := fmt.Sprint(m.Ports), "[443/tcp 443/udp 11935/tcp 11936/tcp 18890/udp 18889/udp]"; got != want {
		t.Errorf("the ports to open are %s, want %s", got, want)
	}
	for format, address := range map[string]string{"flv": m.Ingest.RTMP, "mpegts": m.Ingest.SRT} {
		encoder := s.stream(m, format, address)
		s.watch(m, "moqt", m.Relay)
		s.watch(m, "wss", m.Relay)
		encoder.Stop()
	}
	s.publishOverWHIP(m)
	testproc.Terminate(t, m.Process)
	wantViewerAddresses(t, m, "relay", "hls") // nobody is trusted to name another
	if log := golden.Read(t, m.LogPath); strings.Contains(log, "expires") {
		t.Errorf("a new certificate for six days causes a warning:\n%s", log)
	}
}
