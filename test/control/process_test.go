//go:build e2e

package control

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// patience is how long a test waits for what must come.
const patience = testproc.Timeout

// child is an API in a process of its own.
type child struct {
	t        *testing.T
	cmd      *exec.Cmd
	over     chan struct{} // closed when it has ended
	url      string
	internal string
	client   *http.Client // reaches it
	log      testlog.Log
}

// host is another machine than the test's.
type host interface {
	Place(*exec.Cmd) // makes a program run there
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
}

// newFleet configures what all instances of a test share. Each chooses its ports, and the test's variables name the
// store and the relays.
func newFleet(t *testing.T, fleetFile string) *testfleet.Fleet {
	t.Helper()
	f := testfleet.New(t, testfleet.Options{})
	f.Write(t, "fleet.json", fleetFile)
	f.Control.Set(testfleet.Settings{
		"listen": "127.0.0.1:0", "internal.listen": "127.0.0.1:0", "public_url": nil, "store": nil, "fleet_file": nil,
	})
	return f
}

// spawn starts an API of a fleet with more settings, and returns when it listens.
func spawn(t *testing.T, f *testfleet.Fleet, settings ...string) *child {
	t.Helper()
	return spawnOn(t, nil, f, settings...)
}

// spawnOn is spawn on another host; nil = here.
func spawnOn(t *testing.T, h host, f *testfleet.Fleet, settings ...string) *child {
	t.Helper()
	c := &child{t: t, cmd: f.Control.Command(t), over: make(chan struct{})}
	connections := new(http.Transport)
	t.Cleanup(connections.CloseIdleConnections)
	c.client = &http.Client{Transport: &testfleet.Crowd{Transport: connections}}
	if h != nil {
		h.Place(c.cmd)
		connections.DialContext = h.Dial
	}
	c.cmd.Stderr, c.cmd.Stdout = &c.log, &c.log
	for _, s := range settings {
		c.cmd.Env = append(c.cmd.Env, "MOQMESH_API_"+s)
	}
	if err := c.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(c.over)
		c.cmd.Wait()
	}()
	t.Cleanup(func() {
		c.kill()
		if strings.Contains(c.log.String(), "WARNING: DATA RACE") { // "make long" builds the program with the race detector
			t.Error("the API has a data race")
		}
		if t.Failed() {
			t.Logf("the API said:\n%s", c.log.String())
		}
	})
	listening := regexp.MustCompile(`kind=(public|internal) addr=(\S+)`)
	c.eventually("the API listens", func() bool {
		for _, m := range listening.FindAllStringSubmatch(c.log.String(), -1) {
			if m[1] == "public" {
				c.url = "http://" + m[2]
			} else {
				c.internal = "http://" + m[2]
			}
		}
		return c.url != "" && c.internal != ""
	})
	return c
}

// kill ends the process as a crash does.
func (c *child) kill() {
	c.cmd.Process.Kill()
	<-c.over
}

// end asks the process to end and returns its exit status.
func (c *child) end() int {
	c.cmd.Process.Signal(syscall.SIGTERM)
	<-c.over
	return c.cmd.ProcessState.ExitCode()
}

func (c *child) eventually(what string, so func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(patience); !so(); {
		select {
		case <-c.over:
			c.t.Fatalf("the API has ended before %s", what)
		default:
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("not within %v: %s", patience, what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// ask makes a call and returns status and body; 0 = no answer.
func (c *child) ask(method, path, key, body string) (int, string) {
	r, err := http.NewRequest(method, c.url+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	if key != "" {
		r.Header.Set("Authorization", "Bearer "+key)
	}
	res, err := c.client.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	return res.StatusCode, string(b)
}

// must makes a call that has to succeed and returns its answer.
func (c *child) must(method, path, key, body string) (v map[string]any) {
	c.t.Helper()
	status, answer := c.ask(method, path, key, body)
	if status/100 != 2 {
		c.t.Fatalf("%s %s: %d %s", method, path, status, answer)
	}
	if answer != "" {
		if err := json.Unmarshal([]byte(answer), &v); err != nil {
			c.t.Fatalf("%s %s: %v: %s", method, path, err, answer)
		}
	}
	return v
}

// stream makes an account with a public stream and returns both ids and the key.
func (c *child) stream(settings string) (scope, key, id string) {
	c.t.Helper()
	account := c.must("POST", "/v1/accounts", testfleet.OperatorKey, "")
	key = account["key"].(string)
	return account["scope"].(string), key, c.must("POST", "/v1/streams", key, settings)["id"].(string)
}

// TestCrash: after kill -9 everything that was answered holds.
func TestCrash(t *testing.T) {
	f := newFleet(t, "")
	c := spawn(t, f, "RELAYS=https://relay.example")
	_, key, stream := c.stream(`{"namespace":"demo/cam","public":true,"seats":1}`)
	d := c.must("POST", "/v1/play/"+stream+"/admit", "", "")
	c.kill()

	c = spawn(t, f, "RELAYS=https://relay.example")
	c.must("GET", "/v1/streams", key, "")
	if status, answer := c.ask("POST", "/v1/play/"+stream+"/admit", "", ""); status != 202 {
		t.Errorf("the seat is lost: %d %s", status, answer)
	}
	c.must("POST", "/v1/tokens/refresh", d["token"].(string), "")
	if status := c.end(); status != 0 {
		t.Errorf("exit status %d after SIGTERM", status)
	}
}

// TestCrashUnderTraffic: whatever moment the process is killed at, the store is whole
// and no seat is given twice.
func TestCrashUnderTraffic(t *testing.T) {
	f := newFleet(t, "")
	c := spawn(t, f, "RELAYS=https://relay.example")
	_, key, stream := c.stream(`{"namespace":"demo/cam","public":true,"seats":40}`)
	var mu sync.Mutex
	seated := 0
	for range 3 {
		var wg sync.WaitGroup
		enough := make(chan struct{}, 1000)
		for range 4 {
			wg.Go(func() {
				for {
					status, _ := c.ask("POST", "/v1/play/"+stream+"/admit", "", "")
					if status == 0 {
						return
					}
					if status == 200 {
						mu.Lock()
						seated++
						mu.Unlock()
					}
					enough <- struct{}{}
				}
			})
		}
		for range 10 {
			<-enough
		}
		c.cmd.Process.Kill()
		go func() {
			for range enough {
			}
		}()
		wg.Wait()
		close(enough)
		c = spawn(t, f, "RELAYS=https://relay.example")
	}
	for {
		status, answer := c.ask("POST", "/v1/play/"+stream+"/admit", "", "")
		if status == 202 {
			break
		}
		if status != 200 {
			t.Fatalf("admit: %d %s", status, answer)
		}
		seated++
	}
	if seated > 40 || seated < 40-3*4 { // a seat whose answer was lost stays taken
		t.Errorf("%d viewers have one of 40 seats", seated)
	}
	if n := len(c.must("GET", "/v1/tokens", key, "")["tokens"].([]any)); n != 40 {
		t.Errorf("%d tokens for 40 seats", n)
	}
}

func TestFaultyFleet(t *testing.T) {
	f := newFleet(t, `{"home":"r1","regions":[{"id":"r1","name":"R","origin":{"id":"r1-edge1","url":"https://a.example"},"edges":[{"id":"r1-edge1","url":"http://b.example"}]}]}`)
	var out bytes.Buffer
	cmd := f.Command("moqmesh-control")
	cmd.Stderr = &out
	cmd.Env = append(os.Environ(), "MOQMESH_API_FLEET_FILE=fleet.json", "MOQMESH_API_METER_KEY_FILE="+state.MeterKey, "MOQMESH_API_LISTEN=127.0.0.1:0")
	err := cmd.Run()
	if cmd.ProcessState.ExitCode() != 1 {
		t.Errorf("ended with %v, want status 1", err)
	}
	for _, want := range []string{"fleet: node id r1-edge1 twice (fleet.json:1:115)\n", "fleet: node r1-edge1: https:// only (fleet.json:1:132)\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no line %q in\n%s", want, out.String())
		}
	}
	for line := range strings.Lines(out.String()) {
		if !strings.HasPrefix(line, "fleet: ") {
			t.Errorf("a line that is no refusal: %s", line)
		}
	}
	if _, err := os.Stat(f.Folder.Path("moqmesh-control.db")); err == nil {
		t.Error("a store was made all the same")
	}
}
