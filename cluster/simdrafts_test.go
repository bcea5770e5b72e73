package cluster_test

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// clustered are the drafts of MoQ Transport that say ways and prices.
var clustered = []moqt.Version{moqt.Draft17, moqt.Draft18, moqt.Draft20, moqt.Draft22}

// eachDraft runs a mesh of these links on every one of them, and on two on which only our relays say those.
func eachDraft(t *testing.T, links []string, test func(t *testing.T, m *simmesh.Mesh)) {
	for _, v := range append([]moqt.Version{moqt.Draft14, moqt.Draft16}, clustered...) {
		t.Run(v.String(), func(t *testing.T) {
			testtool.SlowUnless(t, v == clustered[0])
			inBubble(t, func(t *testing.T) {
				m := simmesh.Prepare(t, latency, links...)
				m.Speak(v)
				m.Start()
				test(t, m)
			})
		})
	}
}

// complete: from its first group on the viewer has every one, each once. These drafts
// begin at what is the newest group when the subscription has reached the publisher.
func complete(t *testing.T, got *simmesh.Viewer, p *simmesh.Publisher) {
	t.Helper()
	sent := p.Pause()
	time.Sleep(2 * time.Second)
	tally := got.Tally(p)
	if tally.First > 5 || tally.Last+1 != sent || len(tally.Missing) > 0 || tally.Twice > 0 || tally.Resets > 0 {
		t.Errorf("the viewer got %+v of %d groups, want each once", tally, sent)
	}
}

// Relays that speak a draft of MoQ Transport among themselves agree on the cheapest way,
// and a viewer loses nothing when it breaks.
func TestDraftsRerouteAfterCut(t *testing.T) {
	testtool.Slow(t)
	eachDraft(t, []string{"a-b", "b-d", "a-c:2", "c-d"}, func(t *testing.T, m *simmesh.Mesh) {
		p := m.Publish("a", cam)
		got := m.Subscribe("d", cam)
		time.Sleep(5 * time.Second)
		via(t, got, "b")
		m.Cut("b-d")
		time.Sleep(idle)
		via(t, got, "c")
		complete(t, got, p)
		within(t, got, p, idle)
	})
}

// A relay whose link breaks off has not withdrawn anything: the way around it, through the same relay, serves at once.
func TestDraftsRerouteAroundTheLink(t *testing.T) {
	eachDraft(t, []string{"d-a", "c-a", "d-c:2"}, func(t *testing.T, m *simmesh.Mesh) {
		p := m.Publish("a", cam)
		got := m.Subscribe("d", cam)
		time.Sleep(5 * time.Second)
		via(t, got, "a")
		m.Cut("d-a")
		time.Sleep(idle)
		via(t, got, "c")
		complete(t, got, p)
		within(t, got, p, idle)
	})
}

// The same where the other way has just begun to carry the broadcast, from a later group on: one relay, or two in a row.
func TestDraftsRerouteToNewReader(t *testing.T) {
	testtool.Slow(t)
	for _, links := range [][]string{{"a-b", "b-d", "a-c", "c-d:3"}, {"a-b", "b-d", "a-e", "e-c", "c-d:4"}} {
		eachDraft(t, links, func(t *testing.T, m *simmesh.Mesh) {
			p := m.Publish("a", cam)
			got := m.Subscribe("d", cam)
			time.Sleep(5 * time.Second)
			via(t, got, "b")
			m.Cut("b-d")
			time.Sleep(5 * time.Second)
			m.Subscribe("c", cam)
			time.Sleep(idle - 5*time.Second)
			via(t, got, "c")
			time.Sleep(8 * time.Second) // 50 groups from before c's first are fetched one by one
			complete(t, got, p)
		})
	}
}

// A publisher without a hop id is known everywhere in a triangle, and stays.
func TestDraftsAnonymousPublisher(t *testing.T) {
	eachDraft(t, []string{"a-b", "b-c", "c-a"}, func(t *testing.T, m *simmesh.Mesh) {
		p := m.PublishAs("a", cam, simmesh.Publishing{Anonymous: true})
		got := m.Subscribe("c", cam)
		everywhere(t, m, cam, time.Second)
		w := m.Relay("c").Origin().Watch(cam, moq.Reader{})
		defer w.Close()
		time.Sleep(10 * time.Second)
		if seen := changes(w); seen[moq.Ended]+seen[moq.Replaced] > 0 {
			t.Errorf("c saw %v", seen)
		}
		complete(t, got, p)
	})
}

// Who is asked to leave goes another way before the session ends, and who is sent to
// another relay follows.
func TestDraftsGoaway(t *testing.T) {
	testtool.Slow(t)
	eachDraft(t, []string{"b-a", "c-a", "d-b"}, func(t *testing.T, m *simmesh.Mesh) {
		p := m.Publish("a", cam)
		got := m.Subscribe("d", cam)
		time.Sleep(5 * time.Second)
		via(t, got, "b")
		m.Relay("b").Drain(m.Relay("c"))
		time.Sleep(10 * time.Second)
		via(t, got, "c")
		m.Relay("b").Stop()
		time.Sleep(2 * time.Second)
		complete(t, got, p)
		within(t, got, p, 500*time.Millisecond)
	})
}
