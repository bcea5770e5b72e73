package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/ports"
)

// Mesh says which programs the relays of a mesh are.
type Mesh struct {
	Name  string
	Relay Relay
	// Below, if it has a program, takes the place of the relay that is directly below the fault.
	Below Relay
	// Protected makes the viewers' relays pull the broadcast over two routes, which only ours can.
	Protected bool
}

const (
	// peerSource is the address from which relays dial. Ours tells them from clients by it.
	peerSource = "127.0.0.2"
	// dialFromPeerSource is the variable that makes a relay do so.
	dialFromPeerSource = "MOQ_CONNECT_BIND=" + peerSource + ":0"
	// firstHopID is that of the first relay of a mesh; the others follow.
	firstHopID = 101
)

// member is a relay of a mesh. It keeps its address and hop id when it is restarted.
type member struct {
	*running
	name, file string
	protected  bool
	peers      []string // URLs that it dials
	listed     bool     // they are in a file of their own, which may change
}

func (m *member) ours() bool { return strings.HasPrefix(m.Name, "moqmesh-relay") }

// network is the processes and links of one measurement.
type network struct {
	ctx     context.Context // ends them all
	fail    context.CancelCauseFunc
	dir     string
	members []*member
	work    sync.WaitGroup
}

func newNetwork(ctx context.Context) (*network, error) {
	dir, err := os.MkdirTemp("", "moqmesh-bench")
	if err != nil {
		return nil, err
	}
	n := &network{dir: dir}
	n.ctx, n.fail = context.WithCancelCause(ctx)
	return n, nil
}

// close kills all processes and waits for them.
func (n *network) close() {
	n.fail(nil)
	for _, m := range n.members {
		if m.process != nil {
			m.process.Kill()
		}
	}
	n.work.Wait()
	_ = os.RemoveAll(n.dir) // a temporary folder
}

// run does something in the background whose failure ends the measurement.
func (n *network) run(f func(context.Context) error) {
	n.work.Go(func() {
		if err := f(n.ctx); err != nil {
			n.fail(err)
		}
	})
}

// add gives a relay its address; start runs it.
func (n *network) add(name string, r Relay) (*member, error) {
	addrs, err := ports.Free("127.0.0.1", 1)
	if err != nil {
		return nil, err
	}
	r.env = []string{dialFromPeerSource}
	m := &member{running: &running{Relay: r, addr: addrs[0]}, name: name, file: filepath.Join(n.dir, name+".toml")}
	n.members = append(n.members, m)
	return m, nil
}

// member returns nil if there is none of that name.
func (n *network) member(name string) *member {
	if i := slices.IndexFunc(n.members, func(m *member) bool { return m.name == name }); i >= 0 {
		return n.members[i]
	}
	return nil
}

// start runs a relay and waits until it serves.
func (n *network) start(m *member) error {
	if err := n.configure(m); err != nil {
		return err
	}
	return m.serve(n.ctx, m.Name+" as "+m.name, "", m.file)
}

// drainTime is how long a relay that is stopped goes on serving.
const drainTime = time.Second

func (n *network) configure(m *member) error {
	peers, err := json.Marshal(append([]string{}, m.peers...))
	if err != nil {
		return err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "drain_timeout = %q\n%s[connect]\ntls.insecure = true\n", drainTime, m.Config(m.addr))
	fmt.Fprintf(&b, "[cluster]\nid = %d\n", firstHopID+slices.Index(n.members, m))
	if m.ours() {
		fmt.Fprintf(&b, "internal_peers = [%q]\n", peerSource)
	}
	if m.protected {
		b.WriteString("protect = [\"**\"]\n")
	}
	if !m.listed {
		return replaceFile(m.file, fmt.Sprintf("%sconnect = %s\n", &b, peers))
	}
	list := filepath.Join(n.dir, m.name+".json")
	if err := replaceFile(list, string(peers)); err != nil {
		return err
	}
	return replaceFile(m.file, fmt.Sprintf("%sconnect_api = %q\n", &b, list))
}

// replaceFile writes a file atomically. It does not wait for the disk, which would add to the times measured.
func replaceFile(path, content string) error {
	noSync := func(*os.File) error { return nil }
	return fsutil.WriteFile(path, []byte(content), fsutil.Options{Mode: 0o600, Sync: noSync})
}

// restart stops a relay as a service manager does, and starts it again.
func (n *network) restart(m *member) error {
	m.stop()
	return n.start(m)
}

func priced(url string, cost int) string { return fmt.Sprintf("%s?cost=%d", url, cost) }
