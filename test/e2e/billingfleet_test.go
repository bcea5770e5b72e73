//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// meteredFleet is an origin and an edge with their agents and API, and an account with a live stream. Viewers and the
// link go through proxies that count the bytes on the wire.
type meteredFleet struct {
	t       *testing.T
	dir     string
	env     []string
	api     string
	cmds    map[string][]string // by the name of a process
	running map[string]*testproc.Process
	addrs   map[string]string           // of the relays
	doors   map[string]*testrelay.Proxy // for viewers, by relay
	link    *testrelay.Proxy

	scope, key, stream string
	publishing         context.Context // ends with the publisher's session
}

func startMeteredFleet(t *testing.T, programs string, env ...string) *meteredFleet {
	f := startIdleFleet(t, programs, env...)
	f.publishing = f.publish(t.Context(), "")
	return f
}

// startIdleFleet is startMeteredFleet without the publisher.
func startIdleFleet(t *testing.T, programs string, env ...string) *meteredFleet {
	f := &meteredFleet{
		t: t, dir: t.TempDir(), api: testproc.FreeAddr(t), running: map[string]*testproc.Process{}, doors: map[string]*testrelay.Proxy{},
		addrs: map[string]string{"origin": testproc.FreeAddr(t), "edge": testproc.FreeAddr(t)},
		cmds:  map[string][]string{"api": {filepath.Join(programs, "moqmesh-control")}},
	}
	f.link = testrelay.NewProxy(t, f.addrs["origin"])
	f.env = append(append(os.Environ(), env...), "MOQ_ADMISSION=false", "MOQMESH_API_LISTEN="+f.api, "MOQMESH_API_INTERNAL_LISTEN=",
		"MOQMESH_API_FLEET_FILE=fleet.json", "MOQMESH_API_METER_KEY_FILE=meter.key", "MOQMESH_API_OPERATOR_KEY_FILE=operators")
	files := map[string]string{
		"meter.key": testfleet.MeterKey, "operators": testfleet.OperatorKey, "admin.key": testfleet.AdminKey,
		"fleet.json": fmt.Sprintf(`{"home":"eu","regions":[{"id":"eu","origin":{"id":"origin","url":"https://%s"},"edges":[{"id":"edge","url":"https://%s"}]}]}`,
			f.link.Front.LocalAddr(), f.addrs["edge"]),
	}
	for node, cluster := range map[string]string{
		"origin": fmt.Sprintf("internal_peers = [%q]", testrelay.SourceAddr), "edge": fmt.Sprintf(`connect = ["moqt://%s/"]`, f.link.Front.LocalAddr()),
	} {
		admin := testproc.FreeAddr(t)
		f.doors[node] = testrelay.NewViewerProxy(t, f.addrs[node])
		files[node+".toml"] = fmt.Sprintf("[listen]\nbind = %q\ntls.generate = [\"127.0.0.1\"]\n[connect]\ntls.insecure = true\n[cluster]\n%s\n"+
			"[auth]\nscope_file = \"%[3]s.scope\"\n[admin]\nlisten = %[4]q\nkey_file = \"admin.key\"\n[session_log]\nfile = \"%[3]s.jsonl\"\n", f.addrs[node], cluster, node, admin)
		f.cmds[node] = []string{filepath.Join(programs, "moqmesh-relay"), node + ".toml"}
		f.cmds[node+"-agent"] = []string{filepath.Join(programs, "moqmesh-meter"), "--node", node, "--api", "http://" + f.api, "--key-file", "meter.key",
			"--admin-url", "http://" + admin, "--admin-key-file", "admin.key", "--scope-file", node + ".scope", "--log", node + ".jsonl"}
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(f.dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f.start("api")
	var account struct{ Scope, Key string }
	f.must("POST", "/v1/accounts", testfleet.OperatorKey, "", &account)
	var stream control.Stream
	f.must("POST", "/v1/streams", account.Key, `{"namespace":"cam"}`, &stream)
	f.scope, f.key, f.stream = account.Scope, account.Key, stream.ID
	for node := range f.addrs {
		f.start(node + "-agent")
	}
	for node := range f.addrs {
		testproc.Eventually(t, "the agent writes the scope file", func() error { _, err := os.Stat(filepath.Join(f.dir, node+".scope")); return err })
		f.start(node)
	}
	return f
}

// publish has an encoder, which may have no name, publish the stream until ctx ends. The result ends with its session.
func (f *meteredFleet) publish(ctx context.Context, encoder string) context.Context {
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	b := moq.NewBroadcast(origin.Cache(), nil)
	origin.Publish("cam", b)
	var wg sync.WaitGroup
	f.t.Cleanup(wg.Wait)
	wg.Go(func() {
		_ = synthetic.Publish(ctx, b, synthetic.Config{Rate: 10, FrameSize: 2000, GroupSize: 10})
	}) // until ctx ends
	return f.dial(ctx, &wg, f.addrs["origin"], f.token("publisher", encoder), lite.RolePublisher, origin)
}

// start runs a process, and waits until an API or relay serves.
func (f *meteredFleet) start(name string) {
	cmd := exec.Command(f.cmds[name][0], f.cmds[name][1:]...)
	cmd.Dir, cmd.Env = f.dir, f.env
	f.running[name] = testproc.Start(f.t, fmt.Sprintf("%s-%d", name, time.Now().UnixMilli()), cmd)
	if name == "api" {
		testproc.Eventually(f.t, "the API serves", func() error { return f.ask("GET", "/v1/status", "", "", new(any)) })
	} else if f.addrs[name] != "" {
		f.running[name].AwaitLog(f.t, "cluster initialized")
	}
}

func (f *meteredFleet) kill(name string) {
	f.running[name].Signal(syscall.SIGKILL)
	_ = f.running[name].Wait(testproc.Timeout) // it reports the signal
}

func (f *meteredFleet) ask(method, path, key, body string, into any) error {
	req, err := http.NewRequestWithContext(f.t.Context(), method, "http://"+f.api+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+key)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()
	answer, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode/100 != 2 {
		return fmt.Errorf("%s %s: %s %s (%w)", method, path, res.Status, answer, err)
	}
	return json.Unmarshal(answer, into)
}

func (f *meteredFleet) must(method, path, key, body string, into any) {
	f.t.Helper()
	if err := f.ask(method, path, key, body, into); err != nil {
		f.t.Fatal(err)
	}
}

// connect runs a session with a new token until ctx ends. The result ends with the session.
func (f *meteredFleet) connect(ctx context.Context, wg *sync.WaitGroup, addr, kind string, role lite.Role, origin *moq.Origin) context.Context {
	return f.dial(ctx, wg, addr, f.token(kind, ""), role, origin)
}

// token returns a new token for the stream; encoder may name a publisher.
func (f *meteredFleet) token(kind, encoder string) string {
	body := fmt.Sprintf(`{"stream":%q`, f.stream)
	if encoder != "" {
		body += fmt.Sprintf(`,"encoder":%q`, encoder)
	}
	var issued struct{ Token string }
	f.must("POST", "/v1/tokens/"+kind, f.key, body+"}", &issued)
	return issued.Token
}

// dial is connect with a given token.
func (f *meteredFleet) dial(ctx context.Context, wg *sync.WaitGroup, addr, token string, role lite.Role, origin *moq.Origin) context.Context {
	c, err := client.Dial(ctx, "moqt://"+addr+"/"+f.scope+"?jwt="+token, client.Config{
		Dial: transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, Timeout: testproc.Timeout}, Origin: origin, Role: role,
	})
	if err != nil {
		f.t.Fatal(err)
	}
	open, closed := context.WithCancel(context.Background())
	wg.Go(func() { _ = c.Run(ctx); closed() }) // tests look at open
	return open
}

// watch has viewers watch at a relay until leave is called, and returns when each has a frame. The contexts end with
// their sessions.
func (f *meteredFleet) watch(node string, viewers int) (sessions []context.Context, leave func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	leave = func() { cancel(); wg.Wait() }
	f.t.Cleanup(leave)
	first := make(chan error, viewers)
	for range viewers {
		origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
		sessions = append(sessions, f.connect(ctx, &wg, f.doors[node].Front.LocalAddr().String(), "viewer", lite.RoleSubscriber, origin))
		wg.Go(func() { subscribeUntil(ctx, origin, first) })
	}
	for range viewers {
		if err := <-first; err != nil {
			f.t.Fatalf("a viewer at %s: %v", node, err)
		}
	}
	return sessions, leave
}

// subscribeUntil subscribes to the stream until ctx ends, and says when its first group has come.
func subscribeUntil(ctx context.Context, origin *moq.Origin, first chan<- error) {
	waiting, cancel := context.WithTimeout(ctx, testproc.Timeout)
	defer cancel()
	w := origin.Watch("cam", moq.Reader{})
	defer w.Close()
	announced, err := w.Wait(waiting)
	if err != nil {
		first <- err
		return
	}
	sub, err := announced.Broadcast.Subscribe(moq.TrackKey{Name: synthetic.Track}, moq.SubscribeOptions{MaxAge: 5 * time.Second}, nil)
	if err == nil {
		defer sub.Close()
		_, _, err = sub.NextGroup(waiting)
	}
	first <- err
	<-ctx.Done()
}

// billed returns the usage of the account's viewers; query may limit the period.
func (f *meteredFleet) billed(query string) control.Usage {
	var report control.UsageDocumentBody
	f.must("GET", "/v1/usage?"+query, f.key, "", &report)
	for _, u := range report.Usage {
		if u.Kind == "viewer" {
			return u
		}
	}
	return control.Usage{}
}

// wire returns the bytes that the relays have sent to viewers.
func (f *meteredFleet) wire() int64 {
	return f.doors["origin"].Returned.Load() + f.doors["edge"].Returned.Load()
}

// linkBilled returns what the store has of the link from the origin to the edge: in all, and for the account.
func (f *meteredFleet) linkBilled() (all, account int64) {
	s, err := store.Open(filepath.Join(f.dir, "moqmesh-control.db"))
	if err != nil {
		f.t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	days, err := s.Ledger().Links(f.t.Context(), time.Now().AddDate(0, 0, -2), time.Now().AddDate(0, 2, 0), 100)
	if err != nil {
		f.t.Fatal(err)
	}
	for _, d := range days {
		if d.Node != "edge" || d.Peer != "origin" {
			f.t.Errorf("a link that does not exist: %+v", d)
		}
		if all += d.Received; d.Scope == f.scope {
			account += d.Received
		}
	}
	return all, account
}
