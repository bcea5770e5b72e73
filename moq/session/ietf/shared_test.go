package ietf_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// row is three linked relays, for clients that share a namespace.
type row struct {
	*chain
	v    moqt.Version
	alpn string // of the first link
}

// eachPlacing runs f for two publishers at one relay, at neighbouring ones, and at the ends of a row.
func eachPlacing(t *testing.T, f func(r row, first, second *side)) {
	for _, at := range [][2]int{{0, 0}, {1, 1}, {0, 1}, {1, 0}, {0, 2}} {
		t.Run(fmt.Sprintf("relays %d and %d", at[0], at[1]), func(t *testing.T) {
			testtool.SlowUnless(t, at == [2]int{0, 0} || at == [2]int{0, 2})
			eachRow(t, func(_ *testing.T, r row) { f(r, r.relays[at[0]], r.relays[at[1]]) })
		})
	}
}

// draftLink is the ALPN of a link over MoQ Transport.
var draftLink = moqt.Draft18.ALPN()

// eachRow runs f in a bubble for links over moq-lite, and over MoQ Transport.
func eachRow(t *testing.T, f func(t *testing.T, r row)) {
	for _, link := range []string{defaultLink, draftLink} {
		t.Run(link, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { f(t, rowOver(t, link, link)) }) })
	}
}

func newRow(t *testing.T) row { return rowOver(t, defaultLink, defaultLink) }

func rowOver(t *testing.T, links ...string) row {
	return row{newChain(t, 1, links...), moqt.Draft18, links[0]}
}

func cameras(name string) moqt.Track { return moqt.Track{Namespace: cameraTrack.Namespace, Name: name} }

// offerAt connects a publisher that sends PUBLISH.
func (c *chain) offerAt(at *side, v moqt.Version, track moqt.Track, ps moqt.Properties) *sender {
	c.t.Helper()
	s := c.speak(at, v)
	s.ask(func(id uint64) moqt.Message {
		return moqt.Publish{RequestID: id, Track: track, Alias: 7, Properties: ps}
	})
	pass(200 * time.Millisecond)
	accepted := func(m moqt.Message) bool { _, ok := m.(moqt.RequestOK); return ok }
	if !slices.ContainsFunc(s.answers(), accepted) {
		c.t.Fatalf("PUBLISH is answered with %+v", s.answers())
	}
	return &sender{speaker: s, open: make(map[[2]uint64]*subgroup)}
}

// owner is a publisher that sends PUBLISH_NAMESPACE, and has one track.
type owner struct {
	*sender
	name     string
	answered int // streams of the relay
}

func (r row) advertiseAt(at *side, name string) *owner {
	s := r.speak(at, r.v)
	s.advertise(camera)
	pass(200 * time.Millisecond)
	return &owner{sender: &sender{speaker: s, open: make(map[[2]uint64]*subgroup)}, name: name}
}

// answer answers the relay's new subscriptions.
func (o *owner) answer() {
	for ; o.heard[fmt.Sprintf("S bidi#%d >", o.answered)] != nil; o.answered++ {
		stream := fmt.Sprintf("S bidi#%d ", o.answered)
		m, ok := o.messages(stream + ">")[0].(moqt.Subscribe)
		switch {
		case ok && m.Track.Name == o.name:
			o.stream = stream + "<"
			o.tell(moqt.SubscribeOK{Alias: 7})
		case ok:
			o.tellOn(stream+"<", moqt.RequestError{Code: moqt.DoesNotExist})
		}
	}
}

func answerAll(owners ...*owner) {
	for range 4 {
		pass(100 * time.Millisecond)
		for _, o := range owners {
			o.answer()
		}
	}
	pass(100 * time.Millisecond)
}

// askAt subscribes, without waiting for the answer.
func (r row) askAt(at *side, track moqt.Track, p moqt.Params) *receiver {
	v := &receiver{speaker: r.speak(at, r.v)}
	v.ask(func(id uint64) moqt.Message { return moqt.Subscribe{RequestID: id, Track: track, Params: p} })
	return v
}

// askEverywhere subscribes at each relay.
func (r row) askEverywhere(track moqt.Track) (viewers []*receiver) {
	for _, at := range r.relays {
		viewers = append(viewers, r.askAt(at, track, moqt.Params{}))
	}
	pass(200 * time.Millisecond)
	return viewers
}

// sendGroups sends groups of one object, which has a text and the group's number.
func (s *sender) sendGroups(text string, groups ...uint64) {
	for _, g := range groups {
		s.sendLast(item{group: g, priority: moqt.DefaultPriority, endsGroup: true, payload: fmt.Sprint(text, g)})
		pass(50 * time.Millisecond)
	}
}

func (s *sender) end(status moqt.DoneStatus) {
	s.tell(moqt.PublishDone{Status: status, Streams: moqt.Some(s.opened), Reason: "bye"})
}

// expect checks what viewers have got, and whether their subscriptions have ended.
func expect(viewers []*receiver, ended bool, want ...string) {
	t := viewers[0].t
	t.Helper()
	pass(200 * time.Millisecond)
	for i, v := range viewers {
		var got []string
		for _, o := range v.objects() {
			got = append(got, o.payload)
		}
		if _, open := v.answer().(moqt.SubscribeOK); open == ended || !slices.Equal(got, want) {
			t.Errorf("viewer %d has %q, want %q, ended %t; it was told %T%+[5]v", i, got, want, ended, v.answer())
		}
	}
}

// expectNoReaders checks that relays do not keep each other's subscriptions alive.
func (r row) expectNoReaders() {
	r.t.Helper()
	pass(time.Minute)
	for i, at := range r.relays {
		served := &at.counters.Egress
		if opened, closed := served.SubscriptionsOpened.Load(), served.SubscriptionsClosed.Load(); opened != closed {
			r.t.Errorf("relay %d has ended %d of %d subscriptions", i, closed, opened)
		}
	}
}

func TestPublishersShareANamespace(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		audio := r.offerAt(first, r.v, cameras("audio"), nil)
		early := r.askEverywhere(cameras("audio"))
		audio.sendGroups("a", 0)
		video := r.offerAt(second, moqt.Draft16, cameras("video"), nil)
		audio.sendGroups("a", 1)
		late, watching := r.askEverywhere(cameras("audio")), r.askEverywhere(cameras("video"))
		audio.sendGroups("a", 2)
		video.sendGroups("v", 0, 1)
		expect(late, false, "a1", "a2")
		expect(watching, false, "v0", "v1")
		for _, v := range r.askEverywhere(cameras("text")) {
			if m := answerAs[moqt.RequestError](v.speaker); m.Code != moqt.DoesNotExist {
				r.t.Errorf("a track that nobody has is refused with %+v", m)
			}
		}
		video.conn.Close(core.CodeNoError, "")
		pass(3 * time.Second)
		audio.sendGroups("a", 3)
		expect(early, false, "a0", "a1", "a2", "a3")
		expect(watching, true, "v0", "v1")
		audio.end(moqt.DoneTrackEnded)
		r.expectNoReaders()
	})
}

func TestAdvertisersShareANamespace(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		audio := r.advertiseAt(first, "audio")
		early := r.askEverywhere(cameras("audio"))
		answerAll(audio)
		audio.sendGroups("a", 0)
		video := r.advertiseAt(second, "video")
		watching, missing := r.askEverywhere(cameras("video")), r.askEverywhere(cameras("text"))
		answerAll(audio, video)
		audio.sendGroups("a", 1)
		video.sendGroups("v", 0, 1)
		expect(early, false, "a0", "a1")
		expect(watching, false, "v0", "v1")
		expect(missing, true)
		audio.conn.Close(core.CodeNoError, "")
		pass(3 * time.Second)
		video.sendGroups("v", 2)
		expect(early, true, "a0", "a1")
		expect(watching, false, "v0", "v1", "v2")
		for _, v := range watching {
			v.conn.Close(core.CodeNoError, "")
		}
		r.expectNoReaders()
	})
}

// A FETCH finds the publisher that has the track, although nobody subscribes to it.
func TestFetchInASharedNamespace(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		past := []item{{group: 3, payload: "three"}, {group: 9, payload: "nine"}}
		r.keep(r.advertiseAt(first, "").speaker, past)
		r.offerAt(second, r.v, cameras("other"), nil)
		for _, at := range r.relays {
			all := moqt.Filter{Kind: moqt.FilterAbsolute, EndGroup: moqt.Some[uint64](9)}
			r.fetchRange(at, r.v, all, moqt.Params{}).expectFetched(moqt.Ascending, past)
		}
	})
}

// A publisher that is behind another cannot say that the groups after its last one do not exist.
func TestFetchFromAPublisherThatIsBehind(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		past := []item{{group: 2, payload: "two"}, {group: 3, payload: "three"}}
		r.keep(r.offerAt(r.relays[0], r.v, cameraTrack, nil).speaker, past)
		r.offerAt(r.relays[0], r.v, cameraTrack, nil).sendGroups("g", 9)
		for _, at := range r.relays {
			r.fetchRange(at, r.v, between(2, 9), moqt.Params{}).expectIncomplete()
			r.fetchRange(at, r.v, between(2, 3), moqt.Params{}).expectFetched(moqt.Ascending, past)
		}
	})
}

// A track in a namespace does not hide the others, whose publisher has advertised a prefix of it.
func TestPublisherOfAPrefixSharesANamespace(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		below := func(name string) moqt.Track {
			return moqt.Track{Namespace: moqt.SplitPath(camera + "/left"), Name: name}
		}
		audio, video := r.advertiseAt(first, "audio"), r.offerAt(second, r.v, below("video"), nil)
		listening, watching := r.askEverywhere(below("audio")), r.askEverywhere(below("video"))
		answerAll(audio)
		audio.sendGroups("a", 0)
		video.sendGroups("v", 0)
		expect(listening, false, "a0")
		expect(watching, false, "v0")
	})
}

// A publisher that is told to go away publishes its track in a new session before it leaves the old one.
func TestSecondSessionContinuesATrack(t *testing.T) {
	endings := map[string]func(*sender){
		"going away": func(s *sender) { s.end(moqt.DoneGoingAway) },
		"ended":      func(s *sender) { s.end(moqt.DoneTrackEnded) },
		"closed":     func(s *sender) { s.conn.Close(core.CodeNoError, "") },
	}
	for name, leave := range endings {
		t.Run(name, func(t *testing.T) {
			eachPlacing(t, func(r row, first, second *side) {
				old := r.offerAt(first, r.v, cameraTrack, nil)
				viewers, frames := r.askEverywhere(cameraTrack), r.viewFrames()
				old.sendGroups("g", 0, 1)
				next := r.offerAt(second, r.v, cameraTrack, nil)
				next.sendGroups("g", 1, 2, 4)
				old.sendGroups("g", 2, 3)
				leave(old)
				next.sendGroups("g", 5)
				pass(4 * time.Second)
				next.sendGroups("g", 6)
				want := []string{"g0", "g1", "g2", "g3", "g4", "g5", "g6"}
				expect(viewers, false, want...)
				if got := groups(r.t, frames); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
					r.t.Errorf("over moq-lite got %q, want %q", got, want)
				}
				next.end(moqt.DoneTrackEnded)
				r.expectNoReaders()
				for i, v := range viewers {
					if m := answerAs[moqt.PublishDone](v.speaker); m.Status != moqt.DoneTrackEnded {
						r.t.Errorf("viewer %d is told %+v", i, m)
					}
				}
			})
		})
	}
}

// Two relays that pull a track from each other let go of it when its publishers end at the same time.
func TestSharedTrackEnds(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		one, other := r.offerAt(first, r.v, cameraTrack, nil), r.offerAt(second, r.v, cameraTrack, nil)
		viewers := r.askEverywhere(cameraTrack)
		one.sendGroups("g", 0)
		other.sendGroups("g", 1)
		one.end(moqt.DoneTrackEnded)
		other.end(moqt.DoneTrackEnded)
		pass(5 * time.Second)
		expect(viewers, true, "g0", "g1")
		r.expectNoReaders()
	})
}

// A publisher that starts again with other content is not mixed with its former session, which has not timed out yet.
func TestRestartedPublisherIsAnotherBroadcast(t *testing.T) {
	for name, before := range map[string][]uint64{"same numbers": {0}, "lower numbers": {40, 41}} {
		t.Run(name, func(t *testing.T) {
			eachRow(t, func(t *testing.T, r row) {
				old := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
				viewers := r.askEverywhere(cameraTrack)
				old.sendGroups("old", before...)
				w := r.last().origin.Watch("", moq.Reader{})
				defer w.Close()
				w.Next()
				r.offerAt(r.relays[0], r.v, cameraTrack, nil).sendGroups("new", 0)
				var want []string
				for _, g := range before {
					want = append(want, fmt.Sprint("old", g))
				}
				expect(viewers, true, want...)
				expect(r.askEverywhere(cameraTrack), false, "new0")
				if ev, _ := w.Next(); ev.Change != moq.Replaced {
					t.Errorf("the broadcast is announced as %v", ev.Change)
				}
			})
		})
	}
}

func TestPublisherRestartsAtAnotherRelay(t *testing.T) {
	for _, before := range []uint64{0, 40} {
		eachRow(t, func(t *testing.T, r row) {
			old := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
			viewer := []*receiver{r.askAt(r.relays[0], cameraTrack, moqt.Params{})}
			pass(100 * time.Millisecond)
			old.sendGroups("old", before)
			r.offerAt(r.last(), r.v, cameraTrack, nil).sendGroups("new", 0)
			expect(viewer, true, fmt.Sprint("old", before))
			expect(r.askEverywhere(cameraTrack), false, "new0")
		})
	}
}

// A viewer who comes after the restart gets nothing of the former session.
func TestFormerSessionIsLeftOut(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		r.offerAt(r.relays[0], r.v, cameraTrack, nil).sendGroups("old", 40)
		next := r.offerAt(r.last(), r.v, cameraTrack, nil)
		next.sendGroups("new", 0)
		viewer := r.askAt(r.last(), cameraTrack, moqt.Params{})
		pass(time.Second)
		next.sendGroups("new", 1)
		expect([]*receiver{viewer}, false, "new0", "new1")
	})
}

func TestSharedTrackSurvivesALostLink(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		direct := r.link(r.last(), r.relays[0], r.alpn)
		audio := r.offerAt(r.relays[0], r.v, cameras("audio"), nil)
		r.offerAt(r.last(), r.v, cameras("video"), nil)
		viewers := r.askEverywhere(cameras("audio"))
		audio.sendGroups("a", 0)
		direct.Close(core.CodeNoError, "")
		audio.sendGroups("a", 1, 2, 3)
		pass(3 * time.Second)
		expect(viewers, false, "a0", "a1", "a2", "a3")
	})
}

// In a mesh with cycles, publishers of three tracks come, move to other relays and go, while links are cut.
func TestSharedNamespaceInRandomMeshes(t *testing.T) {
	for seed := range testtool.Rounds[uint64](1, 4, 200) {
		tryMeshes(t, seed)
	}
}

// In these meshes relays follow each other's outdated routes to a publisher that has left.
func TestLoopOfRelaysEnds(t *testing.T) {
	testtool.Slow(t)
	for _, seed := range []uint64{71, 96, 168} {
		tryMeshes(t, seed)
	}
}

// In this mesh a link is cut just after a publisher has ended a track, which still announces the namespace.
func TestLoopAfterTheEndOfATrackEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { tryMesh(t, 47, meshKinds["foreign relays"]) })
}

// In the first mesh the nearest publisher leaves while a link is cut, so that for a moment there are routes only to
// publications. In the second, a publisher comes to a relay while the end of its predecessor there is on its way.
func TestPublishersChangeWithTheRoutes(t *testing.T) {
	testtool.Slow(t)
	tryMeshes(t, 147)
	tryMeshes(t, 16)
}

// meshKind is what a random mesh is made of.
type meshKind struct {
	links       []string // ALPNs
	oneForeign  bool     // the first publisher of one track is behind a foreign relay
	manyForeign bool     // most publishers are, each behind its own
}

var (
	earlyLinks = []string{moqt.Draft14.ALPN(), moqt.Draft15.ALPN(), moqt.Draft16.ALPN()}
	meshKinds  = map[string]meshKind{
		"moq-lite":       {links: []string{defaultLink}},
		"MoQ Transport":  {links: []string{moqt.Draft17.ALPN(), draftLink, moqt.Draft20.ALPN(), moqt.Draft22.ALPN()}},
		"both":           {links: []string{defaultLink, draftLink}, oneForeign: true},
		"early drafts":   {links: earlyLinks},
		"foreign relays": {links: append([]string{defaultLink, draftLink}, earlyLinks...), manyForeign: true},
	}
)

// tryMeshes tries one mesh in each kind.
func tryMeshes(t *testing.T, seed uint64) {
	for name, kind := range meshKinds {
		t.Run(fmt.Sprintf("%d over %s", seed, name), func(t *testing.T) {
			testtool.SlowUnless(t, name == "moq-lite" || seed == 0)
			synctest.Test(t, func(t *testing.T) { tryMesh(t, seed, kind) })
		})
	}
}

// meshPublishers connects the publishers of a random mesh.
type meshPublishers struct {
	row
	kind   meshKind
	random *rand.Rand
	owners []*owner // the foreign relays that have announced the namespace
}

// add connects a publisher of a track. If that is a foreign relay, it asks us for the track too.
func (m *meshPublishers) add(at *side, name string) *sender {
	if !m.kind.manyForeign || m.random.IntN(4) == 0 {
		return m.offerAt(at, m.v, cameras(name), nil)
	}
	x := m.linkForeign(at, pick(m.random, weDial, dialsAsPeer), name)
	if m.random.IntN(2) == 0 {
		x.offer()
	} else {
		m.owners = append(m.owners, x.announce().owner)
	}
	x.subscribeBack(cameras(name))
	m.answer()
	return x.sender
}

// answer lets the foreign relays answer new subscriptions.
func (m *meshPublishers) answer() {
	if len(m.owners) > 0 {
		answerAll(m.owners...)
	}
}

// end ends the track of a publisher, which refuses it from then on.
func (m *meshPublishers) end(p *sender, status moqt.DoneStatus) {
	p.end(status)
	for _, o := range m.owners {
		if o.sender == p {
			o.name = ""
		}
	}
}

func tryMesh(t *testing.T, seed uint64, kind meshKind) {
	random, protocols := rand.New(rand.NewPCG(seed, 4)), rand.New(rand.NewPCG(seed, 5))
	link := func() string { return pick(protocols, kind.links...) }
	r := rowOver(t, link(), link())
	for range 2 {
		from := pick(random, r.relays...)
		r.link(r.addRelay(), from, link())
	}
	var spare []core.Conn
	for range 3 {
		order := random.Perm(len(r.relays))
		spare = append(spare, r.link(r.relays[order[0]], r.relays[order[1]], link()))
	}
	m := &meshPublishers{row: r, kind: kind, random: rand.New(rand.NewPCG(seed, 6))}
	names := []string{"a", "b", "c"}
	publishers, viewers := make([]*sender, len(names)), make([][]*receiver, len(names))
	for i, name := range names {
		if at := pick(random, r.relays...); kind.oneForeign && name == "b" {
			x := r.linkForeign(at, weDial, name).offer()
			x.subscribeBack(cameras("a"))
			x.subscribeBack(cameras("b"))
			publishers[i] = x.sender
		} else {
			publishers[i] = m.add(at, name)
		}
		viewers[i] = r.askEverywhere(cameras(name))
		m.answer()
	}
	want := make([][]string, len(names))
	for group := range uint64(8) {
		switch i := random.IntN(len(names)); {
		case random.IntN(2) == 0:
			old := publishers[i]
			publishers[i] = m.add(pick(random, r.relays...), names[i])
			m.end(old, moqt.DoneGoingAway)
		case len(spare) > 0:
			spare[0].Close(core.CodeNoError, "")
			spare = spare[1:]
		}
		for i, name := range names {
			publishers[i].sendGroups(name, group)
			want[i] = append(want[i], fmt.Sprint(name, group))
		}
		pass(pick(random, 0, time.Second))
	}
	pass(2 * time.Second)
	for i := range names {
		expect(viewers[i], false, want[i]...)
		m.end(publishers[i], moqt.DoneTrackEnded)
	}
	m.answer()
	r.expectNoReaders()
	r.expectWarnings(&r.log, 0)
}

// An older relay sees one publisher, and gets all tracks from its neighbour.
func TestSharedNamespaceBehindAnOlderRelay(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		from := r.last()
		older := &r.addRelay().conf
		older.Tracks, older.Ranges = false, false
		r.link(r.last(), from, r.alpn)
		audio := r.offerAt(r.relays[0], r.v, cameras("audio"), nil)
		early := r.askEverywhere(cameras("audio"))
		audio.sendGroups("a", 0)
		video := r.offerAt(from, r.v, cameras("video"), nil)
		watching := r.askEverywhere(cameras("video"))
		audio.sendGroups("a", 1)
		video.sendGroups("v", 0)
		expect(early, false, "a0", "a1")
		expect(watching, false, "v0")
		for i, at := range r.relays {
			if paths := at.origin.Paths("", moq.Reader{Hidden: true}); !slices.Equal(paths, []string{camera}) {
				t.Errorf("relay %d lists %q", i, paths)
			}
		}
	})
}

func TestEachPublisherNeedsPermission(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		audio := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
		viewers := r.askEverywhere(cameraTrack)
		restricted := *r.relays[0]
		restricted.access.Publish = func(path string) bool { return path != camera }
		s := r.speak(&restricted, r.v)
		s.ask(func(id uint64) moqt.Message { return moqt.Publish{RequestID: id, Track: cameraTrack, Alias: 7} })
		pass(100 * time.Millisecond)
		if m := answerAs[moqt.RequestError](s); m.Code != moqt.Unauthorized {
			t.Errorf("PUBLISH is refused with %+v", m)
		}
		// Nor does a relay that may publish only below the namespace bring in its own publishers.
		r.link(r.addRelay(), &restricted, r.alpn)
		r.offerAt(r.last(), r.v, cameraTrack, nil).sendGroups("foreign", 1)
		audio.sendGroups("a", 0)
		expect(viewers, false, "a0")
	})
}

func TestTracksAreOfferedAtEveryRelay(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		audio := r.offerAt(first, r.v, cameras("audio"), nil)
		watchers := []*speaker{audio.speaker}
		for _, at := range r.relays {
			watchers = append(watchers, r.speak(at, r.v))
		}
		for _, s := range watchers {
			s.ask(func(id uint64) moqt.Message {
				return moqt.SubscribeTracks{RequestID: id, Prefix: cameraTrack.Namespace}
			})
		}
		pass(200 * time.Millisecond)
		r.offerAt(second, r.v, cameras("video"), nil)
		pass(time.Second)
		for i, s := range watchers {
			var got []string
			offers, _ := requestsTo[moqt.Publish](s)
			for _, m := range offers {
				got = append(got, m.Track.Name)
			}
			want := []string{"audio", "video"}
			if i == 0 { // it is not offered its own
				want = want[1:]
			}
			if !slices.Equal(got, want) {
				r.t.Errorf("client %d is offered %q, want %q", i, got, want)
			}
		}
	})
}

func TestPublisherSubscribesToItsOwnTrack(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		p := newChain(t, 1).publish(v, nil)
		p.subscribe(moqt.Params{})
		pass(200 * time.Millisecond)
		p.sendGroups("g", 0)
		expect([]*receiver{{speaker: p.speaker}}, false, "g0")
	})
}

func TestBinaryNames(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		track := moqt.Track{Namespace: moqt.TrackNamespace{"\x00\xff", "\x80/"}, Name: "\xfe\x01"}
		p := r.offerAt(r.relays[0], r.v, track, nil)
		p.sendGroups("g", 0)
		expect(r.askEverywhere(track), false, "g0")
		s := r.speak(r.last(), r.v)
		s.ask(func(id uint64) moqt.Message { return moqt.SubscribeTracks{RequestID: id, Prefix: track.Namespace[:1]} })
		pass(time.Second)
		offers, _ := requestsTo[moqt.Publish](s)
		if len(offers) != 1 || !cmp.Equal(offers[0].Track, track) {
			t.Errorf("offered %+v, want %q", offers, track)
		}
	})
}

func TestRefusalsArriveAsSent(t *testing.T) {
	for _, want := range []moqt.RequestError{
		{Code: moqt.Unauthorized, Reason: "members only"},
		{Code: moqt.ExcessiveLoad, Retry: moqt.Some(3 * time.Second), Reason: "busy"},
		{Code: moqt.DoesNotExist, Retry: moqt.Some(time.Duration(0)), Reason: "not yet"},
		{Code: moqt.OtherRequestCode, Number: 0x7f01},
	} {
		t.Run(want.Code.String(), func(t *testing.T) {
			eachRow(t, func(t *testing.T, r row) {
				p := r.advertiseAt(r.relays[0], "")
				viewers := r.askEverywhere(cameraTrack)
				_, stream := requestsTo[moqt.Subscribe](p.speaker)
				p.tellOn(stream+" <", want)
				pass(time.Second)
				for i, v := range viewers {
					got := answerAs[moqt.RequestError](v.speaker)
					if !cmp.Equal(got, want) {
						t.Errorf("viewer %d is told %+v, want %+v", i, got, want)
					}
				}
			})
		})
	}
}

func TestEndsArriveAsSent(t *testing.T) {
	testtool.Slow(t)
	for _, want := range []moqt.DoneStatus{
		moqt.DoneTrackEnded, moqt.DoneGoingAway, moqt.DoneUnauthorized, moqt.DoneExpired, moqt.DoneExcessiveLoad,
	} {
		t.Run(want.String(), func(t *testing.T) {
			eachRow(t, func(t *testing.T, r row) {
				p := r.offerAt(r.relays[0], r.v, cameraTrack, nil)
				viewers := r.askEverywhere(cameraTrack)
				p.sendGroups("g", 0)
				p.end(want)
				pass(50 * time.Millisecond)
				p.conn.Close(core.CodeNoError, "")
				pass(2 * time.Second)
				for i, v := range viewers {
					if got := answerAs[moqt.PublishDone](v.speaker); got.Status != want || got.Reason != "bye" {
						t.Errorf("viewer %d is told %+v", i, got)
					}
				}
			})
		})
	}
}

func TestEndOfTheLastPublisherArrivesAsSent(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		one, other := r.offerAt(first, r.v, cameraTrack, nil), r.offerAt(second, r.v, cameraTrack, nil)
		viewers := r.askEverywhere(cameraTrack)
		one.sendGroups("g", 0)
		other.sendGroups("g", 0, 1)
		one.tell(moqt.PublishDone{Status: moqt.DoneTrackEnded, Streams: moqt.Some(one.opened), Reason: "moving"})
		pass(3 * time.Second)
		other.end(moqt.DoneTrackEnded)
		pass(5 * time.Second)
		for i, v := range viewers {
			if got := answerAs[moqt.PublishDone](v.speaker); got.Status != moqt.DoneTrackEnded || got.Reason != "bye" {
				r.t.Errorf("viewer %d is told %+v", i, got)
			}
		}
	})
}

func TestRendezvousInAKnownNamespace(t *testing.T) {
	eachPlacing(t, func(r row, first, second *side) {
		known := r.advertiseAt(first, "audio")
		patience := moqt.Params{RendezvousTimeout: moqt.Some(6 * time.Second)}
		video, text := r.askAt(r.last(), cameras("video"), patience), r.askAt(r.last(), cameras("text"), patience)
		never := r.askAt(r.last(), cameras("never"), patience)
		answerAll(known)
		p := r.offerAt(second, r.v, cameras("video"), nil)
		known.name = "text"
		for range 4 {
			answerAll(known)
		}
		p.sendGroups("v", 0)
		known.sendGroups("t", 0)
		expect([]*receiver{video}, false, "v0")
		expect([]*receiver{text}, false, "t0")
		for range 8 {
			answerAll(known)
		}
		if m := answerAs[moqt.RequestError](never.speaker); m.Code != moqt.Timeout {
			r.t.Errorf("a track that is never published is refused with %+v", m)
		}
	})
}
