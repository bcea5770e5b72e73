package relay

import (
	"cmp"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/token"
)

// The groups of an event timeline repeat what was sent in private, so an anonymous viewer reads a copy of it or nothing.
func TestAnonymousViewerReadsCopiesOfTimelines(t *testing.T) {
	s := newStreamSite(t)
	s.set(token.Account{})
	below, err := token.Below("show")
	jwt, signErr := s.file.key.Sign(token.Claims{
		Scope: token.Scope{Root: "tn_x", Subscribe: token.Patterns{below}}, ID: tokenOf("anonymous"), Subject: tokenid.AnonymousPrefix + "1",
		NotBefore: time.Now().Add(-10 * time.Second), Expires: time.Now().Add(time.Hour),
	})
	if err := cmp.Or(err, signErr); err != nil {
		t.Fatal(err)
	}
	const eventsOnce, cuesOnce = events.Track + events.OnceSuffix, events.SCTE35Track + events.OnceSuffix
	publisher, api, foreignAPI := s.join("show"), sidepath.Events.Path("show"), sidepath.Events.Path("show/foreign")
	publisher.Cache().Advance(time.Now()) // so that it can say when its groups began
	for path, tracks := range map[string][]string{
		"show": {events.Track, eventsOnce, events.SCTE35Track, cuesOnce, "bids"}, api: {events.Track, events.PublicTrack},
		"show/foreign": {events.Track, events.SCTE35Track, events.PublicTrack}, foreignAPI: {events.Track},
	} {
		b := moq.NewBroadcast(publisher.Cache(), nil)
		for _, name := range tracks {
			w, err := b.Create(name, events.TrackInfo)
			if err != nil {
				t.Fatal(err)
			}
			write(t, w, 0, name)
		}
		publisher.Publish(path, b)
	}
	cases := []struct{ path, asked, want string }{
		{"show", events.Track, eventsOnce}, {"show", events.SCTE35Track, cuesOnce}, {"show", "bids", "bids"}, {api, events.Track, events.PublicTrack},
		{"show/foreign", events.Track, ""}, {"show/foreign", events.SCTE35Track, ""}, {"show/foreign", events.PublicTrack, ""}, {foreignAPI, events.Track, ""},
	}
	eventually(t, "all are announced", func() bool { return s.origin.Len() == 4 })
	ticketHolder := s.join("show")
	for _, c := range cases { // these subscriptions keep every track in the relay's cache
		expect(t, ticketHolder.request(t, c.path, c.asked), 0, c.asked)
	}
	for name, version := range map[string]func(*client.Config){"moq-lite": speaking(lite.V06), "MoQ Transport": speakingDraft(moqt.Draft18)} {
		viewer := dial(t, s.url("https", "/tn_x?jwt="+jwt), version)
		for _, c := range cases {
			_, got, err := readGroup(bounded(t), viewer.request(t, c.path, c.asked))
			if c.want == "" && !errors.Is(err, moq.ErrNotFound) || c.want != "" && (err != nil || got[0] != c.want) {
				t.Errorf("%s of %s over %s: %q, %v; want %q", c.asked, c.path, name, got, err, c.want)
			}
		}
	}
	for _, c := range cases {
		status, got := get(t, s.url("http", "/fetch/tn_x/"+c.path+"/"+c.asked+"?jwt="+jwt))
		if c.want == "" && status != http.StatusNotFound || c.want != "" && got != c.want {
			t.Errorf("/fetch of %s of %s: %d %q, want %q", c.asked, c.path, status, got, c.want)
		}
	}
}

// request subscribes to a track, whether its broadcast was announced or not.
func (p *party) request(t *testing.T, path, track string) *moq.Subscription {
	t.Helper()
	b := moq.NewBroadcast(p.Cache(), p.Engine.(interface{ Source(string) moq.Source }).Source(path))
	t.Cleanup(func() { b.Close(moq.ErrClosed) })
	return subscribe(t, b, track)
}
