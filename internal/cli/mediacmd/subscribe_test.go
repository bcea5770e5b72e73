package mediacmd

import (
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

func TestSubscribeWarnsOfMissingFrames(t *testing.T) {
	const warning = `level=WARN msg="frames are missing" err="track \"data\": groups are left out (`
	for name, c := range map[string]struct {
		groups string // + is written, . never begun, x reset
		want   []string
	}{
		"complete":        {"+++", nil},
		"late start":      {"..++", nil},
		"two gaps":        {"++.++.+", []string{warning + `missing)" group=2 `, `msg="warning repeated"`}},
		"last group lost": {"++x", []string{warning + `missing)" group=2 `}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				out, log := subscribeTo(t, c.groups)
				if strings.Count(out, "\n") != strings.Count(c.groups, "+") || strings.Count(log, "\n") != len(c.want) {
					t.Errorf("printed %q, and logged %q", out, log)
				}
				for _, want := range c.want {
					if !strings.Contains(log, want) {
						t.Errorf("logged %q, want %q", log, want)
					}
				}
			})
		})
	}
}

// subscribeTo returns what the command prints and logs for a track whose groups are written as a pattern says.
func subscribeTo(t *testing.T, groups string) (printed, logged string) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := newSubscribe()
	must(s.Parse([]string{"moqt://127.0.0.1:1/", "--name", "a", "--track", "data", "--once"}))
	l, err := s.conn.link(t.Context(), lite.RoleSubscriber, true, io.Discard)
	must(err)
	var out, log strings.Builder
	s.warnings.log = slog.New(slog.NewTextHandler(&log, nil))
	b := moq.NewBroadcast(l.cfg.Origin.Cache(), nil)
	track, err := b.Create("data", moq.DefaultTrackInfo)
	must(err)
	l.cfg.Origin.Publish(s.name, b)
	ended := make(chan error)
	go func() { ended <- s.follow(t.Context(), l, &printer{w: &out, meter: new(meter), now: time.Now}) }()
	for i, kind := range groups {
		time.Sleep(5 * time.Second)
		switch kind {
		case '+':
			must(track.WriteGroup(uint64(i), moq.Frame{Payload: []byte("line")}))
		case 'x':
			group, err := track.Group(uint64(i))
			must(err)
			synctest.Wait()
			group.Abort(moq.ErrCancelled)
		}
	}
	track.Finish()
	must(<-ended)
	return out.String(), log.String()
}
