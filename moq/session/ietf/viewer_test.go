package ietf_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// viewer reads everything that is available and records it.
type viewer struct {
	dialect
	*side
	priority           uint8
	sub, fails, absent *moq.Subscription
	groups             []*viewed
	datagrams          string
}

// viewed is a group as far as it was read.
type viewed struct {
	moq.GroupReader
	said string
	over bool
}

func newViewer(t *testing.T, relay *side, up, down dialect, priority uint8) *viewer {
	t.Helper()
	v := &viewer{dialect: down, side: newSide(t, 100+uint64(priority)), priority: priority}
	join(t, down.name, v.side, relay)
	read := func(track string) *moq.Subscription {
		wishes := moq.SubscribeOptions{MaxAge: moq.Unlimited, Priority: priority}
		s, err := sessiontest.Find(t, v.origin).Subscribe(moq.TrackKey{Name: track}, wishes, nil)
		if err != nil {
			t.Fatalf("%s: %v", down.name, err)
		}
		t.Cleanup(s.Close)
		return s
	}
	v.sub, v.fails, v.absent = read("v"), read("fails"), read("absent")
	if infoFirst(up, down) {
		track, err := sessiontest.Find(t, v.origin).Hold(moq.TrackKey{Name: down.name})
		if err != nil {
			t.Fatalf("%s: %v", down.name, err)
		}
		t.Cleanup(track.Drop)
		synctest.Wait()
	}
	read(down.name)
	synctest.Wait()
	return v
}

// infoFirst reports whether the viewer requests the info of its own track before it subscribes, instead of both at
// once. The order matters with a publisher on draft 14: the relay subscribes there to learn the info, at the default
// priority, and that draft cannot update the priority alone.
func infoFirst(up, down dialect) bool {
	return up.name == moqt.Draft14.ALPN() && !down.ietf && down.described
}

// expectPriority checks that the publisher receives the priority of the viewer's own track.
func (v *viewer) expectPriority(t *testing.T, up dialect, own *moq.TrackWriter) {
	t.Helper()
	got, _ := own.Demand()
	want := v.priority
	if infoFirst(up, v.dialect) {
		want = 255 - moqt.DefaultPriority
	}
	if got.Priority != want {
		t.Errorf("%s subscribes at priority %d; the publisher hears %d, want %d", v.name, v.priority, got.Priority, want)
	}
}

// look records what has arrived since the last call.
func (v *viewer) look() {
	for r, ok := v.sub.Next(); ok; r, ok = v.sub.Next() {
		v.groups = append(v.groups, &viewed{GroupReader: r, said: fmt.Sprintf("group %d:", r.Sequence())})
	}
	for _, g := range v.groups {
		for more := !g.over; more; {
			more = g.look()
		}
	}
	for d, ok := v.sub.NextDatagram(); ok; d, ok = v.sub.NextDatagram() {
		v.datagrams += fmt.Sprintf("datagram %d: %s=%s\n", d.Sequence, stamp(d.Timestamp), d.Payload)
	}
}

// look records the next piece; false: there is none now.
func (g *viewed) look() (more bool) {
	p, state, ok, err := g.Next()
	if p.Start {
		g.said += " " + stamp(p.Timestamp) + "="
	}
	g.said += string(p.Payload)
	switch g.over = state != moq.Open; {
	case err != nil:
		g.said += ", " + err.Error()
	case g.over:
		g.said += ", complete"
	}
	return ok && !g.over
}

func stamp(at uint64) string {
	if at == uint64(time.Now().UnixMilli()) {
		return "on arrival"
	}
	return fmt.Sprint(at)
}

// notes returns everything that the viewer received, in the format of expected.
func (v *viewer) notes(t *testing.T) string {
	info, err := v.sub.Track().Info(t.Context())
	if err != nil {
		t.Errorf("%s: %v", v.name, err)
	}
	s := fmt.Sprintf("%+v\n", info)
	for _, g := range v.groups {
		s += strings.ReplaceAll(g.said, long, "LONG") + "\n"
	}
	end, known, complete, err := v.sub.End()
	if !known || !complete || err != nil {
		s += fmt.Sprintf("known %t, complete %t, %v: ", known, complete, err)
	}
	s += v.datagrams + fmt.Sprintf("end at %d", end)
	_, _, _, failed := v.fails.End()
	_, _, _, absent := v.absent.End()
	return s + fmt.Sprintf("\nfails: %s\nabsent: %s", reason(failed), reason(absent))
}

// reason returns package moq's name for an error.
func reason(err error) string {
	parts := strings.Split(fmt.Sprint(err), ": ")
	return parts[len(parts)-1]
}
