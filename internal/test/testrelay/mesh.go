package testrelay

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Relays of a mesh dial from relaySource, everybody else from 127.0.0.1, so that ours tells
// relays from viewers by cluster.internal_peers.
const SourceAddr = "127.0.0.2"

// Plan is a relay of a mesh before it runs.
type Plan struct {
	Kind     string   // of kinds; nothing = ours
	Dials    []string // names of members, with "?cost=N" where the link is priced here, for ours also "&egress=N"
	Versions []string // offered and accepted between relays and to clients; nothing = the default
	Speaks   string   // the one version in which it dials; nothing = those of versions
	Rewind   bool     // anybody may read replays
	Plain    bool     // it also listens on plain TCP and a Unix socket
	Node     bool     // it knows its own URL and gossips
	Drain    string   // how long sessions may stay when it is asked to end; nothing = the default
	Linger   string   // how long it keeps broadcasts whose way is lost; nothing = not at all
}

// Mesh is a set of running relays by name.
type Mesh map[string]*Node

// Node is one of them. It keeps its address, hop id and settings when it is restarted.
type Node struct {
	*Relay
	Name     string
	Plan     Plan
	id       uint64 // hop id
	internal string // address of its internal listener
	file     string // its settings
	// doors are the addresses where members dial it through a wire, by their names.
	doors map[string]string
	// Source is the address from which it dials, insiders are those from which relays dial it.
	Source   string
	Insiders []string
}

// StartMesh starts all relays and waits until each serves. Links come up on their own.
func StartMesh(t *testing.T, plans map[string]Plan) Mesh {
	t.Helper()
	m := NewMesh(t, plans)
	m.Start(t)
	return m
}

// NewMesh gives each plan its addresses, and its hop id in the order of names.
func NewMesh(t *testing.T, plans map[string]Plan) Mesh {
	t.Helper()
	m := Mesh{}
	for i, name := range slices.Sorted(maps.Keys(plans)) {
		p := plans[name]
		p.Kind = cmp.Or(p.Kind, "ours")
		m[name] = &Node{
			Relay: &Relay{Kind: Kinds[p.Kind], Addr: testproc.FreeAddr(t), Only: p.Versions}, Name: name, Plan: p,
			id: uint64(101 + i), internal: testproc.FreeAddr(t), doors: map[string]string{},
			Source: SourceAddr, Insiders: []string{SourceAddr},
		}
	}
	return m
}

// Start starts all relays and waits until each serves.
func (m Mesh) Start(t *testing.T) {
	t.Helper()
	for _, r := range m.Sorted() {
		r.file = filepath.Join(t.TempDir(), r.Name+".toml")
		if err := os.WriteFile(r.file, []byte(m.config(t, r)), 0o600); err != nil {
			t.Fatal(err)
		}
		r.launch(t)
	}
	for _, r := range m.Sorted() {
		r.AwaitReady(t)
	}
}

func (m Mesh) Sorted() []*Node {
	list := make([]*Node, 0, len(m))
	for _, name := range slices.Sorted(maps.Keys(m)) {
		list = append(list, m[name])
	}
	return list
}

// config is the relay's settings: those of a relay alone, and its links.
func (m Mesh) config(t *testing.T, r *Node) string {
	t.Helper()
	alone := Config{Addr: r.Addr, Versions: r.Plan.Versions, Drain: r.Plan.Drain, Rewind: r.Plan.Rewind}
	if r.Plan.Plain {
		alone.sockets(t)
		r.tcp, r.unix = alone.tcp, alone.unix
	}
	var b strings.Builder
	b.WriteString(r.Kind.Config(alone))
	dialler, insecure := "connect", "tls.insecure"
	if r.Plan.Kind == RustOlder {
		dialler, insecure = "client", "tls.disable_verify"
	}
	fmt.Fprintf(&b, "[%s]\n%s = true\n", dialler, insecure)
	if r.Plan.Speaks != "" {
		fmt.Fprintf(&b, "version = [%q]\n", r.Plan.Speaks)
	} else if len(r.Plan.Versions) > 0 {
		fmt.Fprintf(&b, "version = [%s]\n", quoted(r.Plan.Versions))
	}
	fmt.Fprintf(&b, "[internal]\nlisten = %q\n[cluster]\nid = %d\n", r.internal, r.id)
	if r.Plan.Kind == "ours" {
		fmt.Fprintf(&b, "internal_peers = [%s]\n", quoted(r.Insiders))
	}
	if r.Plan.Node {
		fmt.Fprintf(&b, "node = %q\nmesh = true\n", r.URL("moqt"))
	}
	if r.Plan.Linger != "" {
		fmt.Fprintf(&b, "linger = %q\n", r.Plan.Linger)
	}
	fmt.Fprintf(&b, "connect = [%s]\n", strings.Join(m.entries(t, r), ", "))
	return b.String()
}

// entries are the values of cluster.connect for what a relay dials.
func (m Mesh) entries(t *testing.T, r *Node) (list []string) {
	t.Helper()
	for _, d := range r.Plan.Dials {
		name, prices, _ := strings.Cut(d, "?")
		to, known := m[name]
		if !known {
			t.Fatalf("a relay dials %q, which is not in the mesh", name)
		}
		url := "moqt://" + cmp.Or(to.doors[r.Name], to.Addr) + "/"
		cost, egress, both := strings.Cut(prices, "&egress=")
		switch cost = strings.TrimPrefix(cost, "cost="); {
		case both:
			list = append(list, fmt.Sprintf("{ url = %q, cost = %s, egress = %s }", url, cost, egress))
		case cost != "":
			list = append(list, strconv.Quote(url+"?cost="+cost))
		default:
			list = append(list, strconv.Quote(url))
		}
	}
	return list
}

// launch starts the program; awaitReady says when it serves. 0.14.12 reads the address to
// dial from only from the environment, the others from either.
func (r *Node) launch(t *testing.T) {
	t.Helper()
	cmd := exec.Command(r.Program(t), r.file)
	variable := "MOQ_CONNECT_BIND"
	if r.Plan.Kind == RustOlder {
		variable = "MOQ_CLIENT_BIND"
	}
	cmd.Env = append(os.Environ(), variable+"="+r.Source+":0")
	r.Process = testproc.Start(t, r.Name, r.place(cmd))
	t.Cleanup(r.Process.Kill) // a graceful stop would wait for the sessions of the other relays
}

// Kill ends the relay without a word to anybody.
func (r *Node) Kill(t *testing.T) {
	t.Helper()
	r.Process.Signal(syscall.SIGKILL)
	if err := r.Process.Wait(testproc.Timeout); r.Process.Running() {
		t.Fatalf("after SIGKILL: %v", err)
	}
}

// Restart starts a killed relay again, at its address and with its hop id.
func (r *Node) Restart(t *testing.T) {
	t.Helper()
	r.launch(t)
	r.AwaitReady(t)
}

// AskInternal fetches a JSON document of the internal listener.
func (r *Node) AskInternal(path string, value any) error {
	body, err := r.getInternal(path)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(body), value)
}

func (r *Node) getInternal(path string) (string, error) {
	req, err := http.NewRequest(http.MethodGet, "http://"+r.internal+path, nil)
	if err != nil {
		return "", err
	}
	req.Header.Set("Accept", "application/json, text/plain")
	resp, err := r.client().Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 8<<20))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s: %.200s", path, resp.Status, body)
	}
	return string(body), err
}

// Figure is one series of ours, without the prefix of all: `bytes_total{role="publisher",tier=""}`.
func (r *Node) Figure(t *testing.T, series string) float64 {
	t.Helper()
	text, err := r.getInternal("/metrics")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(text) {
		if value, is := strings.CutPrefix(line, "moqmesh_relay_"+series+" "); is {
			v, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			if err != nil {
				t.Fatalf("%s: %v", series, err)
			}
			return v
		}
	}
	t.Fatalf("%s has no series %s", r.Name, series)
	return 0
}

// Pulls is how many subscriptions the relay has served since it started.
func (r *Node) Pulls(t *testing.T) int {
	t.Helper()
	return int(r.Figure(t, `subscriptions_opened_total{role="publisher",tier=""}`))
}
