package relay

import (
	"bufio"
	"context"
	"encoding/hex"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testquic"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/coordfile"
)

// withCoordinator names the relay to pull demo/cam of tn_x from.
func withCoordinator(t *testing.T, file, upstream string) edit {
	t.Helper()
	leadTo(t, file, upstream)
	return func(c *conf.Relay) { c.Cluster.CoordinatorFile, c.Connect.TLS.Insecure = file, true }
}

func leadTo(t *testing.T, file, upstream string) {
	t.Helper()
	_, err := coordfile.Update(t.Context(), file, func(d *coordfile.Document) bool {
		return d.Merge(coordfile.Routes{}, coordfile.Routes{Namespaces: map[string]map[string]string{"tn_x": {"demo/cam": upstream}}})
	})
	if err != nil {
		t.Fatal(err)
	}
}

func trustsLoopback(c *conf.Relay) {
	c.Cluster.InternalPeers = []conf.AddressRange{{Prefix: netip.MustParsePrefix("127.0.0.0/8")}}
}

// Whoever asks for a name that nobody announced gets it from the relay that the
// coordinator file names. The link to that lasts as long as it is used.
func TestCoordinatorFileLeadsToARelay(t *testing.T) {
	upstream := start(t, trustsLoopback)
	publisher := dial(t, upstream.url("moqt", "/tn_x"))
	write(t, publisher.publish(t, "demo/cam", "video"), 0, "hello")
	n := start(t, withCoordinator(t, filepath.Join(t.TempDir(), "coordinator.json"), upstream.url("https", "/")))
	if links := n.cluster.Links(); len(links) > 0 {
		t.Fatalf("links before anybody asks: %+v", links)
	}
	if status, body := get(t, n.url("http", "/fetch/tn_x/demo/cam/video?group=0")); status != 200 || body != "hello" {
		t.Errorf("fetch: %d %q", status, body)
	}
	if links := n.cluster.Links(); len(links) != 1 || links[0].Peer != upstream.url("https", "/") {
		t.Fatalf("links afterwards: %+v", links)
	}
	viewer := dial(t, n.url("moqt", "/tn_x"))
	sub := viewer.view(t, "demo/cam", "video")
	for _, url := range []string{"https://a.example/", "https://a.example/tn_x/", "https://a.example/tn_x"} {
		if got := rootOf(url, "tn_x"); got != "https://a.example/" {
			t.Errorf("rootOf(%s) = %s", url, got)
		}
	}
	eventually(t, "the link is in use", func() bool { return n.cluster.Links()[0].Busy })
	n.demand.sweep(time.Now().Add(time.Hour))
	if len(n.cluster.Links()) != 1 {
		t.Error("a link that is used was let go")
	}
	sub.Close()
	viewer.leave()
	later := time.Now().Add(time.Hour)
	eventually(t, "the link is let go", func() bool {
		later = later.Add(time.Hour)
		n.demand.sweep(later)
		return len(n.cluster.Links()) == 0
	})
}

// Names that are not in the file are unroutable at once, however the file is; and nobody
// is led to himself.
func TestSeekInVain(t *testing.T) {
	file := filepath.Join(t.TempDir(), "coordinator.json")
	n := start(t, withCoordinator(t, file, "https://127.0.0.1:1/"))
	seek := func(path string, hop uint64) bool {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		return n.origin.Seek(ctx, path, moq.Reader{ID: hop})
	}
	if seek("tn_x/other", 0) || seek("", 0) || seek("demo/cam", 0) {
		t.Error("found what nobody has")
	}
	if links := n.cluster.Links(); len(links) > 0 {
		t.Errorf("links: %+v", links)
	}
	if seek("tn_x/demo/cam", 0) { // the relay is not there
		t.Error("found at a relay that is not there")
	}
	if err := os.WriteFile(file, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	n.demand.read = time.Time{}
	if seek("tn_x/demo/cam", 0) {
		t.Error("found in rubbish")
	}
}

// The relay that the file names may have to look into its own.
func TestCoordinatorFilesInARow(t *testing.T) {
	dir := t.TempDir()
	home := start(t, trustsLoopback)
	write(t, dial(t, home.url("moqt", "/tn_x")).publish(t, "demo/cam", "video"), 0, "hello")
	origin := start(t, withCoordinator(t, filepath.Join(dir, "origin.json"), home.url("https", "/")), trustsLoopback)
	edge := start(t, withCoordinator(t, filepath.Join(dir, "edge.json"), origin.url("https", "/")))
	if status, body := get(t, edge.url("http", "/fetch/tn_x/demo/cam/video?group=0")); status != 200 || body != "hello" {
		t.Errorf("fetch: %d %q", status, body)
	}
}

// Two relays whose files name each other do not seek for ever, and none pulls through itself.
func TestCoordinatorFilesInACircle(t *testing.T) {
	dir := t.TempDir()
	fileA, fileB := filepath.Join(dir, "a.json"), filepath.Join(dir, "b.json")
	a := start(t, withCoordinator(t, fileA, "https://127.0.0.1:1/"), trustsLoopback)
	b := start(t, withCoordinator(t, fileB, a.url("https", "/")), trustsLoopback)
	if err := os.Remove(fileA); err != nil {
		t.Fatal(err)
	}
	leadTo(t, fileA, b.url("https", "/"))
	for _, n := range []*node{a, b} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		if n.origin.Seek(ctx, "tn_x/demo/cam", moq.Reader{}) {
			t.Error("found what nobody has")
		}
		cancel()
	}
	write(t, dial(t, a.url("moqt", "/tn_x")).publish(t, "demo/cam", "video"), 0, "hello")
	expect(t, subscribe(t, dial(t, b.url("moqt", "/tn_x")).await(t, "demo/cam"), "video"), 0, "hello")
}

// A server that cannot announce is taken at the file's word: what it answers to a SUBSCRIBE is
// what viewers get, a no included.
func TestCoordinatorFileLeadsToAnUnfinishedServer(t *testing.T) {
	d := moqt.Dialect{Version: moqt.Draft18}
	addr := testquic.Serve(t, []string{moqt.Draft18.ALPN()}, func(ctx context.Context, in *transport.Incoming) {
		say := func(said string) {
			if stream, err := in.Conn.OpenUniStream(); err == nil {
				b, _ := hex.DecodeString(said)
				stream.Write(b)
			}
		}
		say("af00000100") // a setup that counts its options: there are none
		for {
			stream, err := in.Conn.AcceptStream(ctx)
			if err != nil {
				return
			}
			kind, body, err := moqt.ReadMessage(bufio.NewReader(stream), d.Version, nil)
			if err != nil {
				continue
			}
			switch m, _ := moqt.Decode(kind, body, d); m := m.(type) {
			case moqt.Subscribe:
				if m.Track.Name != "video" {
					stream.Write(moqt.RequestError{Code: moqt.DoesNotExist}.Append(nil, d))
					continue
				}
				stream.Write(moqt.SubscribeOK{}.Append(nil, d))
				say("100003" + "000000" + "00026869") // group 0 with "hi", and a length behind its type
			}
		}
	})
	n := start(t, withCoordinator(t, filepath.Join(t.TempDir(), "coordinator.json"), "moqt://"+addr.String()+"/"))
	if status, body := get(t, n.url("http", "/fetch/tn_x/demo/cam/audio")); status != 404 {
		t.Errorf("fetch of what it refuses: %d %q", status, body)
	}
	g, ok, err := dial(t, n.url("moqt", "/tn_x")).view(t, "demo/cam", "video").NextGroup(bounded(t))
	if !ok || err != nil {
		t.Fatalf("no group: %v", err)
	}
	if f, _, err := g.ReadFrame(bounded(t)); err != nil || string(f.Payload) != "hi" {
		t.Errorf("got %q, %v", f.Payload, err)
	}
}

// A relay that the list of peers names keeps the list's price and marks when the coordinator file leads to it, too.
func TestCoordinatorFileLeavesAListedLinkAlone(t *testing.T) {
	upstream, dir := start(t, trustsLoopback), t.TempDir()
	list := filepath.Join(dir, "peers.json")
	if err := os.WriteFile(list, []byte(`[{"url": "`+upstream.url("https", "/")+`", "cost": 7, "upstream": true}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	n := start(t, withCoordinator(t, filepath.Join(dir, "coordinator.json"), upstream.url("https", "/")), func(c *conf.Relay) { c.Cluster.ConnectAPI = list })
	eventually(t, "the list is read", func() bool { return len(n.cluster.Links()) == 1 })
	e, ok := n.demand.upstreamOf(t.Context(), "tn_x/demo/cam")
	if !ok || !n.demand.link(time.Now(), e) {
		t.Fatal("the coordinator file leads nowhere")
	}
	n.demand.mu.Lock()
	defer n.demand.mu.Unlock()
	if len(n.demand.wanted) > 0 {
		t.Error("the entry of the coordinator file replaces that of the list")
	}
}
