package push

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// A broadcast and its catalog may outlast the tracks. Nobody is dialled until there is something new.
func TestTracksEndBeforeTheirBroadcast(t *testing.T) {
	for name, end := range map[string]func(*source){
		"finished": func(s *source) { check(t, s.SetEnd(s.samples/10)); s.Finish() },
		"closed":   func(s *source) { s.Abort(moq.ErrClosed) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.play(3 * time.Second)
				end(r.video)
				end(r.audio)
				time.Sleep(time.Minute)
				if got := r.Status()[0]; got.Sending || len(r.taken()) != 1 {
					t.Fatalf("%+v after %d sessions", got, len(r.taken()))
				}
				failures := r.Status()[0].Failures
				r.announcement.Withdraw()
				r.publish()
				r.play(3 * time.Second)
				r.expect(true, failures, 2)
			})
		})
	}
}
