package up

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/shared"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// openServer loads the layout of a folder as a start does, without ports and certificates.
func openServer(t *testing.T, o Options) (*layout, error) {
	t.Helper()
	check(t, o.Folder.MakeSubfolders())
	record, p, err := load(o)
	if err != nil {
		return nil, err
	}
	record.Stream.ID = "st_first"
	check(t, errors.Join(o.Folder.Save(record), p.prepareKeys()))
	p.inner = innerPortsAt(slices.Repeat([]string{"127.0.0.1:1"}, innerPortCount))
	err = p.openDatabase(t.Context(), nil)
	if p.database != nil {
		t.Cleanup(func() { _ = p.database.Close() })
	}
	return p, err
}

// meet lets servers learn of each other.
func meet(t *testing.T, servers ...*layout) {
	t.Helper()
	for _, p := range slices.Repeat(servers, 2) {
		view, err := p.sync(t.Context(), true)
		check(t, err)
		p.servers.view = view
	}
}

func setting(p *layout, part, key string) string {
	return fmt.Sprint(p.layers()[part].Merged().Get(key))
}

func TestServerJoinsAnother(t *testing.T) {
	postgres := testpostgres.Start(t)
	first := Options{Folder: state.Folder(t.TempDir()), Flags: map[string]string{"name": "live.example", "own-name": "a.example", "rtmp-port": "1940"}}
	elsewhere := state.Folder(t.TempDir())
	check(t, errors.Join(elsewhere.Write("database", postgres.Database()), elsewhere.Write("hook", "https://hooks.example/secret")))
	settings := fmt.Sprintf(`bind = "192.0.2.1"
		control.store_file = %q
		archive = { folder = "/srv/recordings", retention.age = "30d", s3 = { url = "https://s3.example/live/", access_key = "id", secret_key = "hunter2" } }
		fleet.alerts = [{ name = "team", url_file = %q }]`, elsewhere.Path("database"), elsewhere.Path("hook"))
	check(t, first.Folder.Write(state.SettingsFile, settings))
	check(t, first.Folder.MakeSubfolders())
	_, interrupted, err := load(first)
	check(t, errors.Join(err, interrupted.openDatabase(t.Context(), nil), interrupted.database.Close())) // the start ends before it saves
	a, err := openServer(t, first)
	check(t, err)
	meet(t, a)
	front := httptest.NewServer(a.router("", new(parts.Holds)))
	defer front.Close()

	invitation, err := a.database.Invite(t.Context(), time.Now(), shared.Server{ID: "b", Name: "b.example"})
	check(t, err)
	join := func(folder state.Folder, ticket string) (Options, error) {
		return JoinServers(t.Context(), Options{Folder: folder, API: front.URL, Ticket: ticket, Flags: map[string]string{}})
	}
	folder := state.Folder(t.TempDir())
	if _, err := join(folder, shared.TicketPrefix+"guess"); statusOf(err) != http.StatusUnauthorized {
		t.Errorf("with a wrong ticket: %v", err)
	}
	if _, err := openServer(t, Options{Folder: folder}); err == nil || !strings.Contains(err.Error(), "has not joined yet") {
		t.Errorf("a start after that: %v", err)
	}
	var second Options
	for range 2 { // the command can be repeated
		second, err = join(folder, invitation.Ticket)
		check(t, err)
	}
	if _, err := join(state.Folder(t.TempDir()), invitation.Ticket); statusOf(err) != http.StatusUnauthorized {
		t.Errorf("another machine with the same ticket: %v", err)
	}
	b, err := openServer(t, second)
	check(t, err)
	if meet(t, a); len(a.otherServers()) != 0 {
		t.Errorf("a server that has not started is in the fleet: %+v", a.otherServers())
	}
	meet(t, a, b)

	for _, c := range []struct {
		at              *layout
		part, key, want string
	}{
		{a, plan.ArchivePart, "s3.url", "https://s3.example/live/"},
		{a, plan.ArchivePart, "s3.twins", "[https://s3.example/live/server.b]"},
		{a, plan.ArchivePart, "member.id", "archive"},
		{a, plan.MeterPart, "api.url", "[http://127.0.0.1:1/ https://b.example/]"},
		{b, plan.ArchivePart, "s3.url", "https://s3.example/live/server.b"},
		{b, plan.ArchivePart, "s3.twins", "[https://s3.example/live/]"},
		{b, plan.ArchivePart, "folder", folder.Path("recordings")},
		{b, plan.ArchivePart, "retention.age", "30d"},
		{b, plan.HLSPart, "member.id", "hls-b"},
		{b, plan.HLSPart, "member.urls", "[https://live.example/hls/]"},
		{b, plan.IngestPart, "rtmp", ":1940"},
		{b, plan.IngestPart, "whip_public", "[b.example:8889]"},
		{b, plan.RelayPart, "cluster.node", "https://b.example/"},
		{b, plan.FleetPart, "api_urls", "[https://a.example/ https://b.example/]"},
		{b, plan.FleetPart, "home", "main"},
		{b, plan.FleetPart, "regions", setting(a, plan.FleetPart, "regions")},
	} {
		if got := setting(c.at, c.part, c.key); got != c.want {
			t.Errorf("%s has %s.%s = %s, want %s", c.at.serverID(), c.part, c.key, got, c.want)
		}
	}
	var channels []struct {
		File string `json:"url_file"`
	}
	doc, _ := json.Marshal(b.Fleet.Get("alerts"))
	check(t, json.Unmarshal(doc, &channels))
	if copied, _ := readSmallFile(channels[0].File); !strings.HasPrefix(channels[0].File, string(folder)) || !strings.Contains(string(copied), "secret") {
		t.Errorf("the channel's file is %s, with %q", channels[0].File, copied)
	}

	check(t, second.Folder.Write(state.SettingsFile, settings)) // the first one's file has no name and no port
	_, reloaded, err := load(Options{Folder: second.Folder})
	check(t, errors.Join(err, reloaded.openDatabase(t.Context(), b), reloaded.differingSettings()))
	reloaded.OwnName = a.OwnName
	if err := reloaded.openDatabase(t.Context(), b); err == nil {
		t.Error("a server has taken the name of the other")
	}

	check(t, errors.Join(a.differingSettings(), b.differingSettings()))
	b.Archive = b.Archive.With("retention.age", "1d")
	if meet(t, a, b); a.differingSettings() == nil || !strings.HasSuffix(b.differingSettings().Error(), "origin has other values for archive.retention.age") {
		t.Errorf("with different settings: %v, and %v", a.differingSettings(), b.differingSettings())
	}

	good, err := a.folder.Read(state.ClusterKey)
	check(t, errors.Join(err, a.folder.Write(state.ClusterKey, good[:20])))
	meet(t, a, b)
	if _, damaged := a.readSharedSecrets(); damaged == nil || b.prepareKeys() != nil {
		t.Errorf("a damaged key is reported as %v, and the other server has %v", damaged, b.prepareKeys())
	}
	check(t, a.folder.Write(state.ClusterKey, good))

	stranger := Options{Folder: state.Folder(t.TempDir()), Flags: first.Flags}
	check(t, stranger.Folder.Write(state.SettingsFile, settings))
	if _, err := openServer(t, stranger); !errors.Is(err, shared.ErrForeign) {
		t.Errorf("a new server with the same database: %v", err)
	}

	check(t, errors.Join(a.database.Remove(t.Context(), "b"), a.prepareKeys()))
	_, relayBefore, _ := a.layers()[plan.RelayPart].File(plan.RelayPart)
	_, err = (&Servers{own: a, store: a.database.Store}).shareNewKeys(t.Context())
	check(t, err)
	if _, err := b.sync(t.Context(), true); !errors.Is(err, ErrRemoved) {
		t.Errorf("the removed server: %v", err)
	}
	meet(t, a)
	kept, _ := b.readSharedSecrets()
	replaced, damaged := a.readSharedSecrets()
	check(t, errors.Join(damaged, a.prepareKeys()))
	for _, name := range sharedSecrets {
		if replaced[name] == "" || replaced[name] == kept[name] {
			t.Errorf("the removed server has the %s that is in use", name)
		}
	}
	if _, relay, _ := a.layers()[plan.RelayPart].File(plan.RelayPart); programs()[plan.RelayPart].NeedsRestart(relayBefore, relay) {
		t.Error("new keys restart the relay")
	}
	postgres.Kill()
	if _, err := openServer(t, second); !errors.Is(err, ErrRemoved) {
		t.Errorf("the removed server, without the database: %v", err)
	}
	if a, err = openServer(t, first); err != nil || setting(a, plan.ArchivePart, "s3.twins") != "[https://s3.example/live/server.b]" {
		t.Errorf("the first server, without the database: %v", err)
	}
}
