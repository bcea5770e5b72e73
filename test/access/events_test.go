//go:build e2e

package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// eventsPath follows the name of a broadcast.
const eventsPath = "/.events.hang"

// eventID is that of the event which a show gets while its stream is public, or while it is private. It lasts an hour, so that
// every later subscriber can get it.
func (s *show) eventID(public bool) string {
	return map[bool]string{true: "public-", false: "private-"}[public] + s.run
}

func (w *world) postEvent(s *stream, key, id string) error {
	body := fmt.Sprintf(`{"id":%q,"type":"test","duration_ms":3600000}`, id)
	_, err := request("POST", w.api+"/v1/streams/"+s.id+"/events", key, body)
	return err
}

// addEvents gives an event to each show that can have one, and has none yet under the present access.
func (w *world) addEvents() {
	for s := range w.publishers {
		if public := s.stream().public; s.live() && s.name == s.stream().name && !s.hasEvent[public] {
			testproc.Eventually(w.t, s.path()+" takes an event", func() error {
				return w.postEvent(s.stream(), s.stream().account.key, s.eventID(public))
			})
			s.hasEvent = map[bool]bool{public: true, !public: s.hasEvent[!public]}
		}
	}
}

// tryAddingEvents checks that only the key of a stream's own account adds events to it, and only while the account may publish.
func (w *world) tryAddingEvents(tokens []*credential) {
	refused := func(s *stream, by, key string, statuses ...string) {
		err := w.postEvent(s, key, "forged")
		if !slices.ContainsFunc(statuses, func(status string) bool { return strings.Contains(fmt.Sprint(err), ": "+status+" ") }) {
			w.t.Fatalf("an event for %s by %s: %v; want %v", s.id, by, err, statuses)
		}
	}
	for _, owner := range w.accounts {
		for _, s := range owner.streams {
			for _, a := range w.accounts {
				if a != owner || s.deleted || a.deleted || a.suspended {
					refused(s, a.scope, a.key, "401", "403", "404", "429")
				}
			}
		}
	}
	if c, ok := pick(w, tokens, (*credential).valid); ok {
		refused(c.stream, c.String(), c.jwt, "401", "429")
	}
}

// judgeEvents checks what a token has got of the events of a live show in one way: all that are for it, and no others. open says
// whether its stream offers that way.
func (t *trial) judgeEvents(way string, s *show, got string, open bool) {
	c := t.token
	for _, other := range s.stream().account.shows {
		t.own(way, other, strings.Contains(got, other.eventID(true)) || strings.Contains(got, other.eventID(false)))
	}
	if c.anonymous && c.valid() {
		t.expectNoPrivateEvent(way, s, got)
	}
	for public, posted := range s.hasEvent {
		if posted && s.live() {
			t.expect(way, s.eventID(public), strings.Contains(got, s.eventID(public)), open && c.getsEvent(s, public))
		}
	}
}

// expectNoPrivateEvent: "One that is posted to a private stream never reaches anonymous viewers."
func (w *world) expectNoPrivateEvent(way string, s *show, got string) {
	if strings.Contains(got, s.eventID(false)) {
		w.t.Errorf("LEAK by %s: anybody gets the event that was posted while %s was private", way, s.path())
	}
}

// tryRecordedEvents has an anonymous viewer look for a private event in a recording that its owner has never opened.
func (t *trial) tryRecordedEvents(s *show, replay string) {
	if c := t.token; c.anonymous && c.valid() && s.hasEvent[false] && !s.wasOpened {
		t.expectNoPrivateEvent("recorded HLS", s, get(t.hls+"/"+replay+"/video/media.m3u8", c.jwt))
		t.expectNoPrivateEvent("rewind", s, t.session.firstFrame(t.t.Context(), replay+".hang", "events.api"))
	}
}
