package ietf_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

const apartWarning = `level=WARN msg="publishers of a namespace are not combined" broadcast=` + camera

// logOf collects what the sessions log that a relay begins from now on.
func logOf(at *side) *transcript {
	log := new(transcript)
	at.conf.Log = slog.New(slog.NewTextHandler(log, nil))
	return log
}

func (r row) expectWarnings(log *transcript, want int) {
	r.t.Helper()
	pass(time.Second)
	if got := string(log.Bytes()); strings.Count(got, apartWarning) != want {
		r.t.Errorf("want %d warnings, the log has %q", want, got)
	}
}

// The relays on both sides of an older one warn, once however often the routes change, and count each time.
func TestPublishersBehindAnOlderRelayAreReported(t *testing.T) {
	eachRow(t, func(t *testing.T, r row) {
		near, older, far := r.last(), r.addRelay(), r.addRelay()
		older.conf.Tracks, older.conf.Ranges = false, false
		nearLog, farLog := logOf(near), logOf(far)
		r.link(older, near, r.alpn)
		r.link(far, older, r.alpn)
		r.offerAt(near, r.v, cameraTrack, nil)
		r.offerAt(r.relays[0], r.v, cameraTrack, nil)
		r.expectWarnings(nearLog, 0)
		r.expectWarnings(farLog, 0)
		counted := near.origin.Uncombined()
		if counted > 0 {
			t.Errorf("%d are counted while all publishers are combined", counted)
		}
		for range 3 {
			p := r.offerAt(far, r.v, cameraTrack, nil)
			r.expectWarnings(nearLog, 1)
			r.expectWarnings(farLog, 1)
			if n := near.origin.Uncombined(); n <= counted {
				t.Errorf("the count stays at %d", n)
			}
			counted = near.origin.Uncombined()
			p.conn.Close(core.CodeNoError, "")
		}
	})
}

// When a publisher that shares meets one that does not, each viewer either keeps getting objects or is told.
func TestPublisherThatDoesNotShare(t *testing.T) {
	for _, sharerFirst := range []bool{true, false} {
		for name, setup := range map[string]moqt.Setup{
			"price":    {RelayCost: moqt.Some[uint64](0)},
			"moq-lite": {Implementation: "moq-lite-rs", Hidden: true},
			"hop id":   {},
		} {
			t.Run(fmt.Sprintf("%s, sharer first %t", name, sharerFirst), func(t *testing.T) {
				testtool.SlowUnless(t, name == "hop id" && sharerFirst)
				eachPlacing(t, func(r row, first, second *side) {
					sharer := func(at *side) func(string, uint64) { return r.publishAs(at, moqt.Setup{}) }
					other := func(at *side) func(string, uint64) { return r.publishAs(at, setup) }
					if name == "hop id" {
						other = r.publishOverLite
					}
					if sharerFirst {
						r.tryTakeover(first, second, sharer, other)
					} else {
						r.tryTakeover(first, second, other, sharer)
					}
				})
			})
		}
	}
}

// A standby that comes or waits changes nothing about the serving route, and is reported all the same.
func TestStandbyOfASharedNamespaceIsReported(t *testing.T) {
	sharer, standby := moqt.Setup{}, moqt.Setup{RelayCost: moqt.Some[uint64](1000)}
	for name, setups := range map[string][]moqt.Setup{"sharer first": {sharer, standby}, "standby first": {standby, sharer}} {
		t.Run(name, func(t *testing.T) {
			eachPlacing(t, func(r row, first, second *side) {
				r.publishAs(first, setups[0])
				pass(5 * time.Second)
				r.publishAs(second, setups[1])
				pass(5 * time.Second)
				r.expectReport()
			})
		})
	}
}

// expectReport checks that some relay has logged and counted publishers that are not combined.
func (r row) expectReport() {
	r.t.Helper()
	if !strings.Contains(string(r.log.Bytes()), apartWarning) {
		r.t.Error("no relay warns")
	}
	if !slices.ContainsFunc(r.relays, func(relay *side) bool { return relay.origin.Uncombined() > 0 }) {
		r.t.Error("no relay counts it")
	}
}

func (r row) tryTakeover(first, second *side, begin, follow func(*side) (send func(text string, group uint64))) {
	old := begin(first)
	viewers := r.askEverywhere(cameraTrack)
	old("old", 0)
	follow(second)("new", 0)
	pass(5 * time.Second)
	old("old", 1)
	pass(time.Second)
	for i, v := range viewers {
		var got []string
		for _, o := range v.objects() {
			got = append(got, o.payload)
		}
		done, ended := v.answer().(moqt.PublishDone)
		told := ended && done.Status == moqt.DoneInternalError && slices.Equal(got, []string{"old0"})
		if continues := !ended && slices.Equal(got, []string{"old0", "old1"}); !told && !continues {
			r.t.Errorf("viewer %d has %q, and was told %+v", i, got, v.answer())
		}
	}
	r.expectReport()
}

// publishAs connects a publisher that advertises the camera. send ignores whether anybody still subscribes.
func (r row) publishAs(at *side, setup moqt.Setup) (send func(text string, group uint64)) {
	client, server := r.connect(r.v.ALPN())
	s, _ := speakOver(r.t, client, server, r.v, at, setup)
	pass(50 * time.Millisecond)
	s.advertise(camera)
	pass(200 * time.Millisecond)
	o := &owner{sender: &sender{speaker: s, open: make(map[[2]uint64]*subgroup)}, name: cameraTrack.Name}
	return func(text string, group uint64) {
		answerAll(o)
		o.sendGroups(text, group)
	}
}

// publishOverLite is publishAs for one of our programs.
func (r row) publishOverLite(at *side) (send func(text string, group uint64)) {
	p := newSide(r.t, 99)
	b := moq.NewBroadcast(p.origin.Cache(), nil)
	w, err := b.Create(cameraTrack.Name, moq.DefaultTrackInfo)
	check(r.t, err)
	p.origin.Publish(camera, b)
	r.link(p, at, defaultLink)
	return func(text string, group uint64) {
		check(r.t, w.WriteGroup(group, moq.Frame{Payload: fmt.Append(nil, text, group)}))
		pass(500 * time.Millisecond)
	}
}
