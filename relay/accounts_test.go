package relay

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/token"
)

// sharedRelay has the accounts tn_x and tn_y.
type sharedRelay struct {
	*node
	t      *testing.T
	scopes *scopeFile
}

func startShared(t *testing.T) sharedRelay {
	scopes := newScopeFile(t)
	scopes.write(t, map[string]token.Account{"tn_x": {}, "tn_y": {}})
	return sharedRelay{start(t, withAgent(t, scopes, "")), t, scopes}
}

// connect opens a session of an account. The id "pub" may publish.
func (r sharedRelay) connect(account, id string, edits ...func(*client.Config)) *party {
	return dial(r.t, r.url("moqt", "/"+account+r.scopes.query(r.t, account, id)), edits...)
}

// limit sets the limits of tn_x, and waits until the relay has them.
func (r sharedRelay) limit(a token.Account) {
	r.scopes.write(r.t, map[string]token.Account{"tn_x": a, "tn_y": {}})
	eventually(r.t, "the scope file is in force", func() bool { return r.state(r.t).ScopeRev == r.scopes.now.Rev })
}

func (r sharedRelay) expectClosed(p *party, status int, reason string) {
	r.t.Helper()
	if closed := p.closedWith(r.t); closed.Code != appCode(status) || !strings.Contains(closed.Reason, reason) {
		r.t.Errorf("closed with %v, want the status %d and %q", closed, status, reason)
	}
}

func (r sharedRelay) expectShortage(resource string) {
	r.t.Helper()
	want := []apitypes.Shortage{{Resource: resource, Scope: "tn_x"}}
	if got := r.state(r.t).Shortages; !slices.Equal(got, want) {
		r.t.Errorf("shortages %v, want %v", got, want)
	}
}

func (r sharedRelay) expectLimited(limit, want string) {
	r.t.Helper()
	if got := r.metric(r.t, `moqmesh_relay_account_limited_total{limit="`+limit+`"}`); got != want {
		r.t.Errorf("%s refusals at the limit %s, want %s", got, limit, want)
	}
}

// The newest groups of tracks are not exempt from the memory limit.
func TestAccountCannotFillTheCache(t *testing.T) {
	const memory, groupSize = 16 << 20, 1 << 20
	t.Setenv(proc.ShareVariable, fmt.Sprint(memory))
	r := startShared(t)
	quiet := r.connect("tn_y", "pub").publish(t, "cam", "video")
	watching := r.connect("tn_y", "viewer").view(t, "cam", "video")
	write(t, quiet, 0, "before")
	expect(t, watching, 0, "before")

	greedy, viewer := r.connect("tn_x", "pub"), r.connect("tn_x", "viewer")
	for i := range memory/groupSize + 4 {
		name := fmt.Sprint("cam", i)
		w := greedy.publish(t, name, "video")
		s := viewer.view(t, name, "video")
		write(t, w, 0, strings.Repeat("x", groupSize))
		_, _, _ = readGroup(bounded(t), s) // the group may be dropped on its way
		if used := r.cache.Stats().Used; used > memory+groupSize {
			t.Fatalf("with %d tracks the cache has %d bytes", i+1, used)
		}
	}
	expect(t, r.connect("tn_y", "late").view(t, "cam", "video"), 0, "before")
	r.expectShortage("cache")
	if r.metric(t, `moqmesh_relay_cache_dropped_groups_total{reason="ceiling"}`) == "0" {
		t.Error("the dropped groups are not counted")
	}
	r.logged(t, "scope=tn_x")
}

func TestAccountsShareTheMemoryForSessions(t *testing.T) {
	t.Setenv(proc.ShareVariable, fmt.Sprint(2<<20)) // half of it holds six sessions
	r := startShared(t)
	r.connect("tn_x", "pub").publish(t, "cam", "video")
	var viewers []*party
	for i := range 5 {
		viewers = append(viewers, r.connect("tn_x", fmt.Sprint(i)))
		viewers[i].await(t, "cam")
	}
	r.expectClosed(r.connect("tn_x", "surplus"), 503, "this account has its share")

	// Another account, and then a publisher of the same one, take the room of the newest viewers.
	r.connect("tn_y", "viewer")
	if wait, ok := transport.RetryAfter(viewers[4].closedWith(t)); !ok || wait != 2*time.Second {
		t.Errorf("the evicted viewer is told %v, want to try again in 2 s", viewers[4].why)
	}
	r.connect("tn_x", "pub").publish(t, "second", "video")
	r.expectClosed(viewers[3], 503, "out of memory")
	viewers[0].await(t, "second")
	r.expectLimited("memory", "3")
	r.expectShortage("sessions")

	viewers[1].leave()
	eventually(t, "the session's memory is free", func() bool { used, limit := r.accounts.Memory(); return used < limit*7/8 })
	r.connect("tn_x", "again").await(t, "cam")
}

func TestSubscriptionsTakeMemory(t *testing.T) {
	t.Setenv(proc.ShareVariable, fmt.Sprint(1300<<10)) // half of it holds two sessions, and three subscriptions beyond those included
	r := startShared(t)
	publisher, viewer := r.connect("tn_x", "pub"), r.connect("tn_x", "viewer")
	var tracks []*moq.TrackWriter
	for i := range 8 {
		tracks = append(tracks, publisher.publish(t, fmt.Sprint(i), "video"))
		write(t, tracks[i], 0, "frame")
	}
	const sessionsAndAnnouncements = (2*160 + 8*4) << 10
	settled := func() bool { used, _ := r.accounts.Memory(); return used == sessionsAndAnnouncements }
	eventually(t, "the announcements are charged", settled)
	var open []*moq.Subscription
	for i := range 7 {
		open = append(open, viewer.view(t, fmt.Sprint(i), "video"))
		expect(t, open[i], 0, "frame")
	}
	if _, _, err := readGroup(bounded(t), viewer.view(t, "7", "video")); err == nil || !strings.Contains(err.Error(), session.StreamOverloaded.String()) {
		t.Errorf("the eighth subscription: %v, want it refused as overloaded", err)
	}
	r.expectShortage("sessions")
	for _, s := range open {
		s.Close()
	}
	eventually(t, "the memory of the subscriptions is free", settled)
}

func TestLimitOnBroadcasts(t *testing.T) {
	for name, protocol := range map[string]func(*client.Config){"moq-lite": func(*client.Config) {}, "moq-transport": speakingDraft(moqt.Draft18)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startShared(t)
			r.limit(token.Account{MaxBroadcasts: new(int64(2))})
			viewer := r.connect("tn_x", "viewer")
			publish := func(account, path string) *party {
				p := r.connect(account, "pub", protocol)
				p.publish(t, path, "video")
				return p
			}
			first := publish("tn_x", "a")
			viewer.await(t, "a")
			second := publish("tn_x", "b")
			viewer.await(t, "b")
			r.expectClosed(publish("tn_x", "c"), 429, "limit of broadcasts (2)")

			publish("tn_x", "a") // a standby is no further broadcast
			for _, path := range []string{"a", "b", "c"} {
				publish("tn_y", path)
			}
			eventually(t, "all publishers are accepted", func() bool { p := r.state(t).Publishers; return p["tn_x"] == 3 && p["tn_y"] == 3 })

			r.limit(token.Account{MaxBroadcasts: new(int64(1))})
			r.expectClosed(second, 429, "limit of broadcasts (1)")
			r.expectLimited("account_broadcasts", "2")
			r.limit(token.Account{})
			first.publish(t, "d", "video")
			viewer.await(t, "d")
		})
	}
}

// broadcast publishes a broadcast with a viewer, and returns a function that sends one more group and waits for it.
func (r sharedRelay) broadcast(account, path string) (*party, func(bytes int) error) {
	t := r.t
	p := r.connect(account, "pub")
	w := p.publish(t, path, "video")
	s := r.connect(account, "viewer").view(t, path, "video")
	var sequence uint64
	return p, func(bytes int) error {
		sequence++
		write(t, w, sequence, strings.Repeat("x", bytes))
		_, _, err := readGroup(bounded(t), s)
		return err
	}
}

func TestLimitOnBitrate(t *testing.T) {
	t.Parallel()
	r := startShared(t)
	loud, sendLoud := r.broadcast("tn_x", "loud")
	_, sendQuiet := r.broadcast("tn_x", "quiet")
	_, sendOther := r.broadcast("tn_y", "cam")
	r.limit(token.Account{MaxPublishBPS: new(int64(400_000))}) // a burst of 1.5 MB
	deadline := time.Now().Add(time.Minute)
	for tick := time.Tick(50 * time.Millisecond); sendLoud(100_000) == nil && time.Now().Before(deadline); <-tick {
		if err := sendOther(100_000); err != nil {
			t.Fatal(err)
		}
	}
	r.expectClosed(loud, 429, "more than its limit (400kbps)")
	if err := sendQuiet(100); err != nil {
		t.Errorf("the account's other publisher: %v", err)
	}
	r.expectLimited("account_bitrate", "1")
}

func TestLimitOnBitrateOutlastsAReconnect(t *testing.T) {
	t.Parallel()
	r := startShared(t)
	burst, sendBurst := r.broadcast("tn_x", "burst")
	r.limit(token.Account{MaxPublishBPS: new(int64(8000))}) // so that the pause outlasts the test
	_ = sendBurst(1_000_000)                                // it may be closed before that has arrived
	r.expectClosed(burst, 429, "more than its limit (8kbps)")
	again := r.connect("tn_x", "pub")
	again.publish(t, "burst", "video")
	r.expectClosed(again, 429, "lower the bitrate, and return in")
}
