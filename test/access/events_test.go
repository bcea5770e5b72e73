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

// eventID is that of the one event of a show. It lasts an hour, so that every later subscriber gets it.
func (s *show) eventID() string { return "event-" + s.run }

func (w *world) postEvent(s *stream, key, id string) error {
	body := fmt.Sprintf(`{"id":%q,"type":"test","duration_ms":3600000}`, id)
	_, err := request("POST", w.api+"/v1/streams/"+s.id+"/events", key, body)
	return err
}

// addEvents gives an event to each show that can have one and has none yet.
func (w *world) addEvents() {
	for s := range w.publishers {
		if s.live() && s.name == s.stream().name && !s.hasEvent {
			testproc.Eventually(w.t, s.path()+" takes an event", func() error {
				return w.postEvent(s.stream(), s.stream().account.key, s.eventID())
			})
			s.hasEvent = true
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

// judgeDateRanges checks the events in a live playlist of a show: its own is there, and none of another stream.
func (t *trial) judgeDateRanges(s *show, playlist string) {
	for _, other := range s.stream().account.shows {
		t.own("date ranges", other, other.hasEvent && strings.Contains(playlist, other.eventID()))
	}
	if s.live() {
		t.expect("date ranges", s.path(), strings.Contains(playlist, s.eventID()), t.token.getsEvents(s) && t.token.getsHLS())
	}
}
