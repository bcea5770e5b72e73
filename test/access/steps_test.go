//go:build e2e

package access

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// names lie above, below and beside each other.
var names = []string{"show", "show/backstage", "show/backstage/cam", "showcase"}

func pick[T any](w *world, all []T, fits func(T) bool) (one T, ok bool) {
	all = slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !fits(v) })
	if len(all) == 0 {
		return one, false
	}
	return all[w.random.IntN(len(all))], true
}

func (w *world) often() bool { return w.random.IntN(5) > 0 }

// act does something random to an account.
func (w *world) act(a *account) {
	s, hasStream := pick(w, a.streams, func(s *stream) bool { return !s.deleted })
	free, hasFree := pick(w, names, func(name string) bool { return a.owner(name) == nil || a.owner(name).name != name })
	switch n := w.random.IntN(34); {
	case a.deleted:
		w.eraseAccount(a, operatorKey)
	case a.suspended:
		w.suspend(a, false)
	case !hasStream || hasFree && n < 4:
		w.create(a, free, w.often(), w.often())
	case n < 7:
		w.remove(s)
		w.create(a, s.name, w.often(), w.often())
	case n < 9:
		w.remove(s)
	case n < 12:
		if name, ok := pick(w, names, func(name string) bool { return a.owner(name) == s }); ok {
			w.publish(s, name)
		}
	case n < 14:
		w.change(s, !s.public, w.often() != s.record, w.often())
	case n < 16:
		if c, ok := pick(w, a.tokens, func(c *credential) bool { return !c.closed && !c.stream.deleted && !c.lost }); ok {
			w.kick(c)
		}
	case n < 19:
		w.eraseSome(a)
	case n < 20:
		w.suspend(a, true)
	case n < 22:
		w.change(s, !s.public, s.record, s.rewind)
	case n < 24:
		w.setPublic(s, w.often())
	case n < 25:
		w.limitSeats(s, !s.limited)
	case n < 27:
		if c, ok := pick(w, a.tokens, func(c *credential) bool { return !c.publisher && c.valid() && !c.lost }); ok {
			w.renew(c)
		}
	case n < 29:
		w.ticket(s, time.Minute)
	case n < 30:
		w.sellAll(s)
	case n < 31:
		if on, ok := pick(w, a.shows, func(on *show) bool { return on.live() && on.stream().record }); ok {
			w.takeOver(on)
		}
	case n < 32:
		w.setHLS(s, hlsAccesses[w.random.IntN(len(hlsAccesses))])
	case n < 33:
		w.setSeatRules(s, seatRules{limited: w.often(), oneViewer: !w.often(), shared: w.often()})
	default:
		w.withdrawLink(a)
	}
}

func (w *world) addAccount() *account {
	var made struct{ Scope, Key string }
	w.call("POST", "/v1/accounts", operatorKey, `{"name":"Example"}`, &made)
	a := &account{scope: made.Scope, key: made.Key}
	w.accounts = append(w.accounts, a)
	return a
}

func (w *world) removeAccount(a *account) {
	w.t.Log("delete ", a.scope)
	w.call("DELETE", "/v1/accounts/"+a.scope+"?recordings=keep", operatorKey, "", nil)
	a.deleted = true
}

func (w *world) suspend(a *account, on bool) {
	w.t.Log("suspend ", a.scope, on)
	w.call("PATCH", "/v1/accounts/"+a.scope, operatorKey, fmt.Sprintf(`{"suspended":%t}`, on), nil)
	a.suspended = on
}

// create adds a stream with a viewer and a publisher.
func (w *world) create(a *account, name string, public, record bool) *stream {
	var made struct{ ID string }
	w.call("POST", "/v1/streams", a.key, fmt.Sprintf(`{"namespace":%q,"public":%t,"record":%t,"rewind":true,"transcode":true}`, name, public, record), &made)
	s := &stream{id: made.ID, name: name, account: a, public: public, wasPublic: public, record: record, rewind: true, transcode: true, hls: "unless_limited"}
	w.t.Logf("create %s/%s as %s, public %t, record %t", a.scope, name, s.id, public, record)
	a.streams, a.handedOver = append(a.streams, s), append(a.handedOver, name)
	w.awaitOpening(s)
	viewer := w.seat(s)
	if !testtool.Long { // on a busy machine, agents can take longer than the API holds the token back
		testproc.Eventually(w.t, "the agents know of the stream", func() error { return errors.Join(w.informed(), w.wantsToken(s)) })
	}
	_ = w.tryWithoutToken()
	_ = w.try(viewer) // only leaks count yet
	w.publish(s, name)
	return s
}

// awaitOpening waits until the API gives out tokens for a new stream: not before the relay has reported that it knows.
func (w *world) awaitOpening(s *stream) {
	testproc.Eventually(w.t, "the stream opens", func() error {
		_, err := request("POST", w.api+"/v1/tokens/publisher", s.account.key, fmt.Sprintf(`{"stream":%q}`, s.id))
		if err != nil && !strings.Contains(err.Error(), "a relay does not know yet") {
			w.t.Fatal(err)
		}
		return err
	})
}

func (w *world) change(s *stream, public, record, rewind bool) {
	w.t.Logf("change %s: public %t, record %t, rewind %t", s.id, public, record, rewind)
	if public && !s.public {
		w.noteOpening(s)
	}
	if s.public && !public || s.rewind && !rewind {
		w.endLinks(s, true)
	}
	w.call("PATCH", "/v1/streams/"+s.id, s.account.key, fmt.Sprintf(`{"public":%t,"record":%t,"rewind":%t,"transcode":%t}`, public, record, rewind, !s.transcode), nil)
	s.public, s.record, s.rewind, s.transcode = public, record, rewind, !s.transcode
	s.wasPublic = s.wasPublic || public
	for _, c := range s.account.tokens {
		if c.stream == s && c.anonymous { // "Making a stream private closes its anonymous tokens."
			c.closed, c.outdated = c.closed || !public, true
		}
	}
	w.seat(s)
}

// setPublic opens or closes all that a stream has recorded.
func (w *world) setPublic(s *stream, public bool) {
	w.t.Logf("make the recordings of %s public: %t", s.id, public)
	w.call("PATCH", "/v1/streams/"+s.id+"/recordings", s.account.key, fmt.Sprintf(`{"public":%t}`, public), nil)
	if !public {
		w.endLinks(s, true)
	}
	for _, shown := range s.account.shows {
		switch {
		case shown.stream() != s:
		case public:
			shown.madeInPrivate, shown.closed, shown.nearPrivate = false, false, shown.live() && !s.public
			shown.wasOpened = true
		default:
			shown.closed, shown.nearPrivate = shown.recorded, true
		}
	}
	for _, c := range s.account.tokens {
		c.outdated = c.outdated || c.stream == s
	}
	w.seat(s)
}

func (w *world) limitSeats(s *stream, on bool) {
	w.t.Logf("limit the seats of %s: %t", s.id, on)
	seats := map[bool]string{true: "100", false: "null"}[on]
	w.call("PATCH", "/v1/streams/"+s.id, s.account.key, `{"hls_access":"unless_limited","seats":`+seats+`}`, nil)
	s.limited, s.hls = on, "unless_limited"
}

// renew adds the next token of a seat, unless the old one expires first.
func (w *world) renew(old *credential) {
	w.t.Log("renew ", old.id)
	answer, err := request("POST", w.api+"/v1/tokens/refresh", old.jwt, "")
	if err != nil && !old.valid() {
		return
	}
	w.must(err)
	c := w.keep(&credential{stream: old.stream, rewinds: old.stream.rewind, anonymous: old.anonymous, ends: old.ends, seat: old.seat, from: old.from, all: old.all}, answer)
	if !c.ends.IsZero() && c.expires.After(c.ends) {
		w.t.Fatalf("LEAK: %s was renewed until %v, past its end at %v", c, c.expires, c.ends)
	}
}

func (w *world) remove(s *stream) {
	w.t.Log("delete ", s.id)
	w.call("DELETE", "/v1/streams/"+s.id+"?recordings=keep", s.account.key, "", nil)
	w.endLinks(s, false)
	s.deleted, s.account.handedOver = true, append(s.account.handedOver, s.name)
}

// seat gets a viewer's token: as anybody, or else with the account's key for only a minute.
func (w *world) seat(s *stream) *credential {
	answer, err := request("POST", w.api+"/v1/play/"+s.id+"/admit", "", "")
	if (err == nil) != s.public {
		w.t.Fatalf("admit to %s, public %t: %v", s.id, s.public, err)
	}
	if !s.public {
		return w.ticket(s, time.Minute)
	}
	return w.keep(&credential{stream: s, anonymous: true}, answer)
}

// ticket gets a viewer's token that no renewal takes beyond its lifetime.
func (w *world) ticket(s *stream, life time.Duration) *credential {
	ends := time.Now().Add(life).Truncate(time.Second)
	answer, err := request("POST", w.api+"/v1/tokens/viewer", s.account.key, fmt.Sprintf(`{"stream":%q,"ttl_s":60,"ends_at":%d}`, s.id, ends.Unix()))
	w.must(err)
	return w.keep(&credential{stream: s, rewinds: s.rewind, ends: ends}, answer)
}

func (w *world) keep(c *credential, answer string) *credential {
	var issued struct {
		Token   string
		ID      string `json:"token_id"`
		Expires int64  `json:"expires_at"`
	}
	w.must(json.Unmarshal([]byte(answer), &issued))
	c.jwt, c.id, c.expires = issued.Token, issued.ID, time.Unix(issued.Expires, 0)
	c.seat, c.from = cmp.Or(c.seat, c.id), cmp.Or(c.from, time.Now())
	c.stream.account.tokens, w.sessions[c] = append(c.stream.account.tokens, c), new(connection)
	return c
}

func (w *world) kick(c *credential) {
	w.t.Log("kick ", c.id)
	_, err := request("DELETE", w.api+"/v1/tokens/"+c.id, c.stream.account.key, "")
	if err != nil && c.valid() {
		w.t.Fatal(err)
	}
	for _, other := range c.stream.account.tokens {
		other.closed = other.closed || other == c || other.seat == c.seat && err == nil
	}
}

func (w *world) revokeKeys() {
	w.t.Log("revoke the signing keys")
	w.run("moqmesh-control", "revoke-keys", "--store", state.Store)
	for _, l := range w.links {
		l.revoked = true
	}
	for c := range w.sessions {
		c.closed = true
	}
}

// publish begins a show, or ends the one that has the name.
func (w *world) publish(s *stream, name string) {
	a := s.account
	if old, ok := pick(w, a.shows, func(old *show) bool { return old.name == name && old.live() }); ok {
		w.t.Log("stop ", old.path())
		w.stop(old)
		return
	}
	answer, err := request("POST", w.api+"/v1/tokens/publisher", a.key, fmt.Sprintf(`{"stream":%q}`, s.id))
	w.must(err)
	next := &show{name: name, by: w.keep(&credential{stream: s, publisher: true}, answer), runs: make(map[string]bool), began: time.Now()}
	testproc.Eventually(w.t, next.path()+" is on the air", func() error {
		if p := w.publishers[next]; p == nil || !p.Running() { // the relay refuses it until it has the scope file
			cmd := w.fleet.Command("moqmesh", "publish", w.relay+"/"+a.scope, "--name", name, "--media", "--loop", "in.mp4")
			cmd.Env = append(os.Environ(), "MOQ_JWT="+next.by.jwt)
			w.publishers[next] = testproc.Start(w.t, testproc.Unique("publisher"), cmd)
		}
		var catalog struct{ Run string }
		err := json.Unmarshal([]byte(get(w.relay+"/fetch/"+next.path()+"/catalog.json?jwt="+w.member, "")), &catalog)
		if next.run = catalog.Run; slices.ContainsFunc(a.shows, func(old *show) bool { return old.run == next.run }) {
			return testproc.ErrNotYet
		}
		return err
	})
	w.t.Log("publish ", next.path(), " as ", next.run)
	a.shows = append(a.shows, next)
}

func (w *world) stop(s *show) {
	w.publishers[s].Stop()
	s.stopped, s.ended = true, cmp.Or(s.ended, time.Now())
}

// eraseSome deletes recordings in one of the ways that there are.
func (w *world) eraseSome(a *account) {
	s, ok := pick(w, a.shows, func(s *show) bool { return s.recorded })
	switch n := w.random.IntN(4); {
	case !ok || n == 0:
		w.eraseAccount(a, a.key)
	case n == 1:
		w.eraseStream(s.stream())
	default:
		for _, r := range w.listedAtAPI(a) {
			if !s.runs[r.Run] {
				continue
			}
			jwt := w.run("moqmesh", "token", "sign", "--key", state.ClusterKey, "--publish", "**/.rewind/*")
			if _, err := request("DELETE", w.archive+"/recordings/"+s.path()+"?run="+r.Run, jwt, ""); err == nil || !strings.Contains(err.Error(), "through the control API") {
				w.t.Fatalf("the archive of a fleet is asked to delete %s: %v", r.Run, err)
			}
			w.order("delete", r.ID)
		}
		a.erase(func(other *show) bool { return other == s })
	}
}

func (w *world) order(command, id string) {
	w.t.Log(w.run("moqmesh", "recording", command, id, "--api", w.api, "--key-file", state.OperatorKey), " of ", id)
}

// eraseStream gives the order, and deletes other streams, while the archive is dead.
func (w *world) eraseStream(s *stream, removed ...*stream) {
	w.fleet.Archive.Signal(syscall.SIGKILL)
	_ = w.fleet.Archive.Wait(testproc.Timeout) // it says that it was killed
	w.order("delete-stream", s.id)
	s.account.erase(func(other *show) bool { return other.stream() == s })
	for _, other := range removed {
		w.remove(other)
	}
	w.fleet.Start(w.t, w.fleet.Archive)
}

func (w *world) eraseAccount(a *account, key string) {
	w.t.Log("erase ", a.scope)
	w.call("DELETE", "/v1/accounts/"+a.scope+"/recordings", key, "", nil)
	a.erase(func(*show) bool { return true })
}
