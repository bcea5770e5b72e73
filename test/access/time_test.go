//go:build e2e

package access

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// This file has the steps and the invariants of time: every byte that a credential gets was sent while its owner meant it to be seen.

// soFar follows the id of a run in the key of a link that was asked for without an end.
const soFar = " so far"

// endKnownAfter is how long the end of a show may take to reach every program. A ticket from after that must never get the show.
const endKnownAfter = 15 * time.Second

// sellAll gets a ticket that names all recordings of a stream.
func (w *world) sellAll(s *stream) *credential {
	answer, err := request("POST", w.api+"/v1/tokens/viewer", s.account.key, fmt.Sprintf(`{"stream":%q,"ttl_s":60,"recordings":"all"}`, s.id))
	w.must(err)
	return w.keep(&credential{stream: s, all: true}, answer)
}

// endLinks: "Deleting a stream closes its clips' tokens." "Following a show ends when access narrows."
func (w *world) endLinks(s *stream, onlyFollowers bool) {
	for _, l := range w.links {
		if l.stream == s.id {
			l.revoked, l.mayBeRevoked = l.revoked || l.follows || !onlyFollowers, true
		}
	}
}

// expectNoGrowth: "A clip ends where the show stood when it was made." l may be nil.
func (w *world) expectNoGrowth(l *link) {
	if l == nil {
		return
	}
	const lag = 3 // seconds, by which the archive can be behind when the link is first tried
	end := w.clipEnd(l.URL)
	l.end = cmp.Or(l.end, end)
	if end > l.end+lag {
		w.t.Fatalf("LEAK: a link has grown from %.1f s to %.1f s", l.end, end)
	}
}

// noteOpening learns how far the shows of a private stream have come, just before it is made public.
func (w *world) noteOpening(s *stream) {
	var member connection
	ctx, leave := context.WithTimeout(w.t.Context(), testproc.Timeout)
	defer leave()
	member.reopen(ctx, w.relay+"/?jwt="+w.member)
	for _, on := range s.account.shows {
		if on.stream() != s || !on.live() {
			continue
		}
		b, _, err := client.Find(ctx, member.origin, on.path())
		w.must(err)
		for f, err := range client.Frames(ctx, b, moq.TrackKey{Name: "video"}, moq.SubscribeOptions{}) {
			w.must(err)
			on.lastPrivate = f.Group + 1
			break
		}
	}
	s.opened = time.Now()
}

var segmentDate = regexp.MustCompile(`PROGRAM-DATE-TIME:(\S+)`)

// tryBeforeOpening: "Anonymous viewers get nothing that was sent before the stream was made public." jwt may be "".
func (w *world) tryBeforeOpening(s *show, jwt string) {
	if s.lastPrivate == 0 || !s.live() || !s.stream().public {
		return
	}
	for group := s.lastPrivate - min(s.lastPrivate, 2); group < s.lastPrivate && jwt != ""; group++ {
		if get(fmt.Sprintf("%s/fetch/%s/video?group=%d&jwt=%s", w.relay, s.path(), group, jwt), "") != "" {
			w.t.Errorf("LEAK: anybody fetches group %d of %s, which was sent in private", group, s.path())
		}
	}
	folder := w.hls + "/" + s.path() + "/" + s.run + "/video/"
	if first := segmentDate.FindStringSubmatch(get(folder+"media.m3u8", jwt)); first != nil {
		if date, err := time.Parse(time.RFC3339, first[1]); err != nil || date.Before(s.stream().opened) {
			w.t.Errorf("LEAK: the public playlist of %s begins at %s, and the stream was private until %v", s.path(), first[1], s.stream().opened)
		}
	}
	if get(folder+"0.m4s", jwt)+get(folder+"1.m4s", jwt) != "" && s.stream().opened.Sub(s.began) > 3*time.Second {
		w.t.Errorf("LEAK: anybody loads the first segments of %s, which were sent in private", s.path())
	}
}

// takeOver has a standby send for some seconds, and then stops the publisher of a show.
func (w *world) takeOver(primary *show) {
	const standbyTime = 5 * time.Second
	w.t.Log("a standby takes over from ", primary.path())
	next := &show{name: primary.name, by: primary.by, runs: make(map[string]bool)}
	cmd := w.fleet.Command("moqmesh", "publish", w.relay+"/"+primary.stream().account.scope, "--name", next.name, "--cost", "10000000", "--media", "--loop", "in.mp4")
	cmd.Env = append(os.Environ(), "MOQ_JWT="+next.by.jwt)
	w.publishers[next] = testproc.Start(w.t, testproc.Unique("standby"), cmd)
	var started time.Time
	testproc.Eventually(w.t, "the standby has been sending for a while", func() error {
		var routes topology.Routes
		err := json.Unmarshal([]byte(get(w.fleet.Origin.InternalURL("/routes?format=json&why="+primary.path()), "")), &routes)
		if err == nil && len(routes.Why.Candidates) > 1 {
			started = cmp.Or(started, time.Now())
		}
		if started.IsZero() || time.Since(started) < standbyTime {
			return errors.Join(err, testproc.ErrNotYet)
		}
		return nil
	})
	w.stop(primary)
	next.began, next.standby = time.Now(), standbyTime
	testproc.Eventually(w.t, "the standby is on the air", func() error {
		var catalog struct{ Run string }
		err := json.Unmarshal([]byte(get(w.relay+"/fetch/"+next.path()+"/catalog.json?jwt="+w.member, "")), &catalog)
		next.run = catalog.Run
		if next.run == primary.run {
			return testproc.ErrNotYet
		}
		return err
	})
	primary.stream().account.shows = append(primary.stream().account.shows, next)
}

// tryOffAir: "Viewers and links reach only the timeline's spans."
func (w *world) tryOffAir(s *show, run, jwt string) {
	if s.standby == 0 || run != s.run {
		return
	}
	clip := w.archive + "/clip/" + s.path() + "?run=" + run
	got := get(clip+"&to=2&off_air=1", jwt)
	if w.hasOffAir(s) {
		got += get(clip+"&to=2", jwt) + get(w.relay+"/fetch/"+s.path()+"/.rewind/"+run+".hang/video?group=0&jwt="+jwt, "")
	}
	if got != "" {
		w.t.Errorf("LEAK: a viewer gets what the standby of %s sent before it was on the air", s.path())
	}
}

// hasOffAir reports whether the run of a standby begins well before it came on the air. It does not in the first 30 s of a recording.
func (w *world) hasOffAir(s *show) bool {
	stored := w.clipEnd(w.archive + "/clip/" + s.path() + "?off_air=1&run=" + s.run + "&jwt=" + w.member)
	return stored > cmp.Or(s.ended, time.Now()).Sub(s.began).Seconds()+3
}

// restoreAfterNarrowing takes something away in each account, and restores a backup from before.
func (w *world) restoreAfterNarrowing() {
	var streams []*stream
	for _, a := range w.accounts {
		if s, ok := pick(w, a.streams, func(s *stream) bool { return !s.deleted && !a.deleted && !a.suspended }); ok {
			w.loosen(s)
			streams = append(streams, s)
		}
	}
	w.restoreAfter(func() {
		for _, s := range streams {
			w.narrow(s)
		}
	})
	if !slices.ContainsFunc(w.accounts, func(a *account) bool { return !a.deleted }) {
		w.addAccount()
	}
}

// narrow takes something away from a stream and its account.
func (w *world) narrow(s *stream) {
	a := s.account
	if c, ok := pick(w, a.tokens, func(c *credential) bool { return c.valid() && !c.publisher && !c.anonymous && !c.lost }); ok {
		w.kick(c)
	}
	w.change(s, false, s.record, s.rewind)
	all := w.withdrawals(s)
	all[w.random.IntN(len(all))]()
}

// restoreAfter makes a backup of the store, takes steps that narrow access, and restores the backup. "A restore opens nothing."
func (w *world) restoreAfter(steps func()) {
	w.t.Log("back up")
	w.completeHandovers()
	w.check()
	backup, before := testproc.Unique("backup"), time.Now()
	w.run("moqmesh-control", "backup", backup, "--store", state.Store)
	transcoded, links := make(map[*stream]bool), maps.Clone(w.links)
	for _, a := range w.accounts {
		for _, s := range a.streams {
			transcoded[s] = s.transcode
		}
	}
	steps()
	w.check()
	testproc.Eventually(w.t, "the archive's copy of the withdrawals is newer than the backup", func() error {
		var kept struct{ Synced int64 }
		saved, _ := os.ReadFile(w.fleet.Folder.Path("recordings/archive.withdrawals")) // there may be none yet
		if json.Unmarshal(saved, &kept) != nil || kept.Synced < before.Add(time.Second).UnixMilli() {
			return testproc.ErrNotYet
		}
		return nil
	})

	w.t.Log("restore")
	w.fleet.Control.Stop()
	files, err := filepath.Glob(w.fleet.Folder.Path(state.Store) + "*")
	w.must(err)
	for _, name := range files {
		w.must(os.Remove(name))
	}
	w.run("moqmesh-control", "restore", backup, "--store", state.Store)
	w.fleet.Start(w.t, w.fleet.Control)
	for s, was := range transcoded {
		s.transcode = was
	}
	for s := range w.publishers {
		s.hasEvent = nil // "A backup has no timed events."
	}
	for c := range w.sessions {
		c.lost, c.outdated = c.lost || c.from.After(before), true
	}
	maps.DeleteFunc(w.links, func(id string, _ *link) bool { return links[id] == nil }) // the store could not withdraw them
	testproc.Eventually(w.t, "no key and no stream waits for confirmation", func() error {
		for s := range transcoded {
			_, err := request("POST", w.api+"/v1/tokens/viewer", s.account.key, fmt.Sprintf(`{"stream":%q}`, s.id))
			if err == nil && s.account.deleted {
				w.t.Fatalf("LEAK: the key of %s, which was deleted, works after the restore", s.account.scope)
			}
			if strings.Contains(fmt.Sprint(err), "restore_unconfirmed") {
				return err
			}
		}
		if list, err := request("GET", w.api+"/v1/streams", operatorKey, ""); err != nil || strings.Contains(list, "unconfirmed") {
			return errors.Join(err, testproc.ErrNotYet)
		}
		return nil
	})
	w.trySeats()
	for s := range transcoded {
		if !s.deleted && !s.account.deleted && !s.account.suspended {
			w.seat(s)
		}
	}
}

// TestLeaksOfTime takes the steps after which 0.5.0 showed what nobody meant it to.
func TestLeaksOfTime(t *testing.T) {
	t.Parallel()
	for name, steps := range map[string]func(w *world, s *stream) []func(){
		"a link after the show": func(w *world, s *stream) []func() {
			return []func(){
				func() { w.publish(s, "show") }, // which ends it
				func() { w.publish(s, "show/backstage") },
				func() {
					testproc.Eventually(w.t, "every program must know that the show is over", func() error {
						if time.Since(s.account.shows[0].ended) <= endKnownAfter {
							return testproc.ErrNotYet
						}
						return nil
					})
					w.ticket(s, time.Minute)
					w.sellAll(s)
				},
				func() { w.change(s, false, true, false) },
			}
		},
		"a rehearsal, a clip and a deletion": func(w *world, s *stream) []func() {
			return []func(){
				func() { w.change(s, true, true, true) },
				func() { w.change(s, false, true, true) },
				func() { w.remove(s) },
			}
		},
		"events of a rehearsal": func(w *world, s *stream) []func() {
			return []func(){
				func() { w.change(s, true, true, true) },
				func() { w.eraseAccount(s.account, s.account.key) }, // so that the rest of the show is recorded in public
			}
		},
		"a standby": func(w *world, s *stream) []func() {
			return []func(){
				func() {
					first := s.account.shows[0]
					testproc.Eventually(w.t, "the archive takes all that a publisher still has", func() error {
						if w.clipEnd(w.archive+"/clip/"+first.path()+"?jwt="+w.member) < 31 {
							return testproc.ErrNotYet
						}
						return nil
					})
					w.takeOver(first)
				},
				func() {
					if !w.hasOffAir(s.account.shows[1]) {
						w.t.Error("the run of the standby has nothing that could leak")
					}
				},
			}
		},
		"a restore": func(w *world, s *stream) []func() {
			return []func(){
				func() {
					w.publish(s, "show")
					w.change(s, true, true, true)
					w.create(s.account, "showcase", true, true)
				},
				func() { w.restoreAfter(func() { w.change(s, false, true, true); w.publish(s, "show/backstage") }) },
				func() { w.change(s, true, true, true) },
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 0)
			s := w.create(w.addAccount(), "show", false, true)
			w.check()
			for _, step := range steps(w, s) {
				step()
				w.check()
			}
		})
	}
}

// excess has what tokens got against the model during one check. A ticket expires before a check gives up, and would then agree.
type excess struct {
	mu   sync.Mutex
	seen map[excessKey][2]time.Time // first and last
}

type excessKey struct {
	token *credential
	what  string
}

func (e *excess) note(c *credential, what string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	key, now := excessKey{c, what}, time.Now()
	e.seen[key] = [2]time.Time{cmp.Or(e.seen[key][0], now), now}
}

// expectNoExcessUntilExpiry: "Narrower settings apply to tokens in use", within seconds.
func (w *world) expectNoExcessUntilExpiry() {
	const patience, round = 30 * time.Second, 10 * time.Second // of tries
	for key, seen := range w.excess.seen {
		if seen[1].Sub(seen[0]) > patience && key.token.expires.Sub(seen[1]) < round {
			w.t.Fatalf("LEAK: %s kept %s until it expired", key.token, key.what)
		}
	}
	clear(w.excess.seen)
}
