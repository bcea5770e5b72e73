package server

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/moq"
)

// Anonymous viewers get the events from after the opening and no others, also from a server that has seen only repeats of both.
func TestDateRangesAfterAnOpening(t *testing.T) {
	const secret, opened, length = "0123456789abcdef", 6 * time.Second, 64 * time.Second
	file := filepath.Join(t.TempDir(), "secret")
	must(0, os.WriteFile(file, []byte(secret), 0o600))
	secrets := must(openSecrets(t.Context(), file, nil))
	simulate(t, func(w *world) {
		e := w.marked('a')
		e.send(e.b, events.Track, events.EventType, length,
			planned{ms(5000), ms(5000), event("rehearsal", time.Hour)},
			planned{ms(9000), ms(9000), event("goal", time.Hour)})
		post := func(id string, public bool) func(time.Duration) (events.Record, error) {
			return func(at time.Duration) (events.Record, error) {
				run := must(feed.Source{Broadcast: e.b}.Catalog(e.ctx, hlsindex.Catalog.Indexed)).Run
				return events.Event{ID: id, Type: "bid", Run: run, Public: public, Duration: time.Hour}.Record(at)
			}
		}
		api := moq.NewBroadcast(w.origin.Cache(), nil)
		e.send(api, events.Track, events.EventType, length,
			planned{ms(5000), ms(5000), post("welcome", true)}, // posted in the seconds whose media is withheld
			planned{ms(9000), ms(9000), post("scheduled", false)})
		w.origin.Publish(sidepath.Events.Path("cam"), api)
		e.air(withEvents())
		e.playAndClose(length)
		opening := e.began.Add(opened)
		check := func(s *Service) {
			w.Helper()
			synctest.Wait()
			s.secrets = secrets
			video := w.videoURL(s, "cam")
			time.Sleep(12 * time.Second)
			s.audience.Follow(time.Now(), apitypes.PublicRules{Since: map[string]time.Time{"cam": opening}})
			w.expect("a CDN for anybody", eventIDs(w.want(s, video, http.StatusOK, secretHeader, secret).Body.String()), "goal welcome")
			w.expect("another viewer", eventIDs(w.want(s, video, http.StatusOK).Body.String()), "goal rehearsal scheduled welcome")
		}
		time.Sleep(3 * time.Second)
		check(w.server())
		time.Sleep(32 * time.Second)
		check(w.server())
	})
}

func eventIDs(playlist string) string {
	var ids []string
	for _, match := range regexp.MustCompile(`X-ID="(\w+)"`).FindAllStringSubmatch(playlist, -1) {
		ids = append(ids, match[1])
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}
