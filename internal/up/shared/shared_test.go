package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

var noon = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// machine is a server's side of Sync.
type machine struct {
	Local
	store *Store
}

func (m *machine) sync(t *testing.T) error {
	view, secrets, err := m.store.Sync(t.Context(), m.Local)
	if err != nil {
		return err
	}
	m.Last = view
	for name, content := range secrets {
		m.Secrets[name] = content
	}
	return nil
}

func first(t *testing.T, s *Store) *machine {
	m := &machine{store: s, Local: Local{
		Fleet: "one", Secrets: map[string]string{"secrets/meter.key": "first"},
		Server: Server{ID: FirstID, Region: "main", Joined: noon, Machine: "a", Name: "a.example", Relay: "https://a.example/"},
	}}
	must(t, m.sync(t))
	return m
}

// join adds a server with a name, whose machine is new.
func join(t *testing.T, s *Store, name, id string) *machine {
	t.Helper()
	label, _, _ := strings.Cut(name, ".")
	invitation, err := s.Invite(t.Context(), noon, Server{ID: label, Name: name})
	must(t, err)
	server, err := s.Redeem(t.Context(), noon.Add(time.Minute), invitation.Ticket, id)
	must(t, err)
	server.Relay = "https://" + name + "/"
	m := &machine{store: s, Local: Local{Fleet: "one", Server: server, Secrets: map[string]string{"secrets/meter.key": "its own"}}}
	must(t, m.sync(t))
	return m
}

func serving(all []Server) (ids []string) {
	for _, s := range all {
		if s.Serves() {
			ids = append(ids, s.ID+" in "+s.Region)
		}
	}
	return ids
}

func expectServing(t *testing.T, m *machine, want string) {
	t.Helper()
	must(t, m.sync(t))
	if got := strings.Join(serving(m.Last.Servers), ", "); got != want {
		t.Errorf("the servers are %q, want %q", got, want)
	}
}

func TestStore(t *testing.T) {
	postgres := testpostgres.Start(t)
	for name, test := range map[string]func(*testing.T, *Store){
		"keys follow the server that changes them": testKeys,
		"tickets":                  testTickets,
		"removal and replacement":  testRemoval,
		"another fleet's database": testForeign,
		"one lock":                 testLock,
		"bounds":                   testBounds,
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Open(postgres.Database())
			must(t, err)
			defer func() { must(t, s.Close()) }()
			test(t, s)
		})
	}
}

func testKeys(t *testing.T, s *Store) {
	a := first(t, s)
	b := join(t, s, "b.example", "b")
	for _, step := range []struct {
		at   *machine
		want string
	}{{nil, "first"}, {b, "second"}, {a, "third"}} {
		if step.at != nil {
			step.at.Secrets["secrets/meter.key"] = step.want
		}
		for _, m := range []*machine{a, b, a, b} {
			must(t, m.sync(t))
		}
		if a.Secrets["secrets/meter.key"] != step.want || b.Secrets["secrets/meter.key"] != step.want {
			t.Errorf("the keys are %v and %v, want %q", a.Secrets, b.Secrets, step.want)
		}
	}
}

func testTickets(t *testing.T, s *Store) {
	a := first(t, s)
	if _, err := s.Invite(t.Context(), noon, Server{ID: "b", Name: "b.example", Region: "main"}); err == nil {
		t.Error("a second server was invited to the region of the first")
	}
	invitation, err := s.Invite(t.Context(), noon, Server{ID: FirstID, Name: "origin.example"})
	must(t, err)
	if invitation.Replaces || invitation.Server.ID != "origin-2" {
		t.Errorf("a server with a new name gets %+v", invitation)
	}
	for _, try := range []struct {
		after           time.Duration
		ticket, machine string
		want            error
	}{
		{0, TicketPrefix + "guess", "b", ErrTicket},
		{TicketLife, invitation.Ticket, "b", ErrTicket},
		{time.Minute, invitation.Ticket, "b", nil},
		{time.Minute, invitation.Ticket, "b", nil}, // the answer was lost
		{time.Minute, invitation.Ticket, "c", ErrTicket},
	} {
		if _, err := s.Redeem(t.Context(), noon.Add(try.after), try.ticket, try.machine); !errors.Is(err, try.want) {
			t.Errorf("the machine %s after %v: %v, want %v", try.machine, try.after, err, try.want)
		}
	}
	expectServing(t, a, "origin in main") // the other has not started
	entries, err := s.list(t.Context(), "")
	must(t, err)
	if all := fmt.Sprint(entries); strings.Contains(all, invitation.Ticket) {
		t.Errorf("the ticket is stored: %s", all)
	}
}

func testRemoval(t *testing.T, s *Store) {
	a := first(t, s)
	b := join(t, s, "b.example", "b")
	expectServing(t, a, "origin in main, b in b")

	newA := join(t, s, "a.example", "new")
	expectServing(t, b, "origin in main, b in b")
	if err := a.sync(t); !errors.Is(err, ErrRemoved) {
		t.Errorf("the machine that was replaced: %v", err)
	}

	must(t, s.Remove(t.Context(), "b"))
	expectServing(t, newA, "origin in main")
	if err := b.sync(t); !errors.Is(err, ErrRemoved) {
		t.Errorf("the server that was removed: %v", err)
	}
	join(t, s, "b.example", "b")
	expectServing(t, newA, "origin in main, b in b")
}

func testForeign(t *testing.T, s *Store) {
	a := first(t, s)
	stranger := &machine{store: s, Local: Local{Fleet: "two", Server: a.Server, Secrets: map[string]string{"secrets/meter.key": "other"}}}
	if err := stranger.sync(t); !errors.Is(err, ErrForeign) || stranger.Secrets["secrets/meter.key"] != "other" {
		t.Errorf("%v, with the keys %v", err, stranger.Secrets)
	}

	// A database that was restored from a backup of the API's store lacks the table, and the servers fill it again.
	b := join(t, s, "b.example", "b")
	_, err := s.db.ExecContext(t.Context(), "DROP TABLE moqmesh_up")
	must(t, err)
	expectServing(t, b, "origin in main, b in b") // although the first may be lost
	expectServing(t, a, "origin in main, b in b")

	must(t, s.Put(t.Context(), formatEntry, []byte("2")))
	if err := a.sync(t); err == nil || !strings.Contains(err.Error(), "use a newer program") {
		t.Errorf("with a newer format: %v", err)
	}
}

func testLock(t *testing.T, s *Store) {
	var (
		holders atomic.Int32
		trying  sync.WaitGroup
	)
	for i := range 8 { // they also create the table at the same time
		trying.Go(func() {
			_, err := s.TryLock(t.Context(), "race", fmt.Sprint(i), time.Hour)
			if err == nil {
				holders.Add(1)
			} else if !errors.Is(err, fsutil.ErrLocked) {
				t.Error(err)
			}
		})
	}
	trying.Wait()
	if holders.Load() != 1 {
		t.Errorf("%d hold the lock", holders.Load())
	}

	late, err := s.TryLock(t.Context(), "lock", "a", time.Hour)
	must(t, err)
	_, err = s.TryLock(t.Context(), "lock", "a", time.Hour) // after a crash
	must(t, err)
	unlock, err := s.TryLock(t.Context(), "lock", "b", 0) // the life is over
	must(t, err)
	late()
	if _, err := s.TryLock(t.Context(), "lock", "a", time.Hour); !errors.Is(err, fsutil.ErrLocked) {
		t.Errorf("after an earlier holder has unlocked: %v", err)
	}
	unlock()
	if _, err := s.Get(t.Context(), "lock"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after the holder has unlocked: %v", err)
	}
}

func testBounds(t *testing.T, s *Store) {
	first(t, s)
	invite := func(now time.Time, n int) error {
		_, err := s.Invite(t.Context(), now, Server{ID: "s", Name: fmt.Sprintf("s%d.example", n)})
		return err
	}
	for n := range maxTickets {
		must(t, invite(noon.Add(-TicketLife), n))
	}
	if invite(noon.Add(-TicketLife), maxTickets) == nil {
		t.Error("tickets have no bound")
	}
	for n := range MaxServers - 1 {
		join(t, s, fmt.Sprintf("s%d.example", n), fmt.Sprint(n))
	}
	if err := invite(noon, MaxServers); err == nil || !strings.Contains(err.Error(), "at most") {
		t.Errorf("one server too many: %v", err)
	}
}
