package testrelay

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// AwaitEverywhere waits until each relay announces the broadcast.
func (m Mesh) AwaitEverywhere(t *testing.T, name string) {
	t.Helper()
	for _, r := range m.Sorted() {
		r.AwaitAnnounced(t, name)
	}
}

// Route is how a relay says that it gets a broadcast: names of members from the publisher's
// relay to itself, and the price of one more subscription as the relay offers it, which has
// the default price of the viewer's own link in it.
type Route struct {
	Relays []string
	Cost   uint64
}

func (w Route) String() string { return fmt.Sprintf("%s at %d", strings.Join(w.Relays, " "), w.Cost) }

// Way asks a relay. Any kind answers a viewer.
func (m Mesh) Way(t *testing.T, r *Node, broadcast string) (Route, error) {
	t.Helper()
	out, err := r.Ours(t, "announced", broadcast, "--json", "--once", "--settle", "100ms").Output()
	if err != nil {
		return Route{}, fmt.Errorf("announced at %s: %w", r.Name, err)
	}
	var line struct {
		Path string   `json:"path"`
		Hops []uint64 `json:"hops"`
		Cost uint64   `json:"cost"`
	}
	if err := json.Unmarshal(out, &line); err != nil {
		return Route{}, fmt.Errorf("announced at %s: %w in %q", r.Name, err, out)
	}
	if line.Path != broadcast || len(line.Hops) < 2 {
		return Route{}, fmt.Errorf("announced at %s: %q, want %s with a publisher and relays", r.Name, out, broadcast)
	}
	w := Route{Cost: line.Cost}
	for _, id := range line.Hops[1:] { // the first is the publisher
		w.Relays = append(w.Relays, m.nameOf(id))
	}
	return w, nil
}

// Ways asks several relays at once.
func (m Mesh) Ways(t *testing.T, relays []*Node, broadcast string) (map[string]Route, error) {
	t.Helper()
	ways, failures := make([]Route, len(relays)), make([]error, len(relays))
	var asking sync.WaitGroup
	for i, r := range relays {
		asking.Go(func() { ways[i], failures[i] = m.Way(t, r, broadcast) })
	}
	asking.Wait()
	byName := map[string]Route{}
	for i, r := range relays {
		byName[r.Name] = ways[i]
	}
	return byName, errors.Join(failures...)
}

func (m Mesh) nameOf(id uint64) string {
	for name, r := range m {
		if r.id == id {
			return name
		}
	}
	return "?" + strconv.FormatUint(id, 10)
}

// AwaitWay waits until a relay gets the broadcast through exactly these members, itself last.
func (m Mesh) AwaitWay(t *testing.T, r *Node, broadcast string, want ...string) {
	t.Helper()
	testproc.Eventually(t, "way of "+broadcast+" to "+r.Name, func() error {
		got, err := m.Way(t, r, broadcast)
		if err == nil && !slices.Equal(got.Relays, want) {
			err = fmt.Errorf("it is %v, want %v", got, want)
		}
		return err
	})
}

// WatchEverywhere has viewers at all relays at once get a good second whole.
//
// With the older Rust relay they join one after another. It subscribes with a max age of 0, so a backlog that another viewer pulls
// at that moment passes only in part, and the newer Rust relay does not send the rest when the max age is raised.
func (m Mesh) WatchEverywhere(t *testing.T, broadcast string) {
	t.Helper()
	viewers := map[string]Viewer{}
	inTurn := slices.ContainsFunc(m.Sorted(), func(n *Node) bool { return n.Plan.Kind == RustOlder })
	for _, r := range m.Sorted() {
		if viewers[r.Name] = Watch(t, r.Relay, broadcast); inTurn {
			viewers[r.Name].Await(t, StreamGroup)
		}
	}
	for name, v := range viewers {
		t.Logf("%s watched at %s", broadcast, name)
		v.Await(t, StreamRate+2*StreamGroup-v.Came.count())
		v.Intact(t)
		t.Logf("%s came whole at %s", broadcast, name)
	}
	for _, v := range viewers {
		v.Process.Signal(syscall.SIGTERM)
	}
	for _, v := range viewers {
		v.Stop()
	}
}
