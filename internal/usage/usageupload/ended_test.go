package usageupload

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/tasklog"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// The API is told of the logs that rotation has deleted during its outage, and only of those.
func TestDeletedLogsAreReported(t *testing.T) {
	for name, c := range map[string]struct {
		written  []string
		restarts bool
		want     []string
	}{
		"all are kept":         {written: []string{"a", "b"}, want: []string{"a", "b"}},
		"the open one is gone": {written: []string{"a", "b", "c"}, want: []string{"a", "b", "c"}},
		"an unread one":        {written: []string{"a", "b", "c", "d"}, want: []string{"a", "lost", "c", "d"}},
		"after a restart":      {written: []string{"a", "b", "c"}, restarts: true, want: []string{"lost", "b", "c"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, outage := newSessions(t), errors.New("the API is down")
			var got []string
			send := func(_ context.Context, records any) error {
				if outage != nil {
					return outage
				}
				for _, r := range records.([]usagerecord.Record) {
					if r.Kind == usagerecord.Lost {
						r.ID = "lost"
					}
					got = append(got, r.ID)
				}
				return nil
			}
			start := func() *reporter {
				log := slog.New(slog.DiscardHandler)
				r := &reporter{send: send, tail: tail{name: s.name}, offsetFile: OffsetFile(s.name), failures: tasklog.New(log), log: log}
				t.Cleanup(r.tail.close)
				r.recall()
				return r
			}
			r := start()
			for _, id := range c.written {
				_ = os.Rename(s.name, sessionlog.Rotated(s.name, 1)) // one full file is kept; at first there is none
				s.add(line(id))
				if _, err := r.round(t.Context()); !errors.Is(err, outage) {
					t.Fatalf("during the outage: %v", err)
				}
			}
			if c.restarts {
				r = start()
			}
			outage = nil
			for more := true; more; {
				var err error
				if more, err = r.round(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("the API got %q, want %q", got, c.want)
			}
		})
	}
}
