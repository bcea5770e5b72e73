package recorder

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

// A machine that wakes up finds frames in its sockets, so it seems to have had them all along. Its twin has taken over meanwhile.
func TestClaimDoesNotOutlastAFrozenProcess(t *testing.T) {
	began := time.Now()
	c := newClaims(moq.NewOrigin(1, moq.NewCache(1<<20)), "a", []string{"b"})
	r := &recording{follower: &follower{Recorder: &Recorder{claims: c, cfg: Config{Store: new(store.Store)}}, name: "cam"}, turn: newTurn(began)}
	r.entering.Store(true) // so it needs no run
	defend := func(after time.Duration) error {
		r.heard.Store(began.Add(after).UnixNano())
		return r.defend(t.Context(), began.Add(after))
	}
	c.stake("cam", standing(began.UnixMilli()))
	c.note(replay.Segment+"/b", true)
	c.note(claim{"b", standing(began.Add(16 * time.Second).UnixMilli())}.path("cam"), true)
	for after := time.Second; after < 20*time.Second; after += time.Second {
		if err := defend(after); err != nil {
			t.Fatalf("after %v of recording: %v", after, err)
		}
	}
	if err := defend(40 * time.Second); !errors.Is(err, errBeaten) {
		t.Errorf("after 20 s without running: %v, want %v", err, errBeaten)
	}
}

// A relay that wakes up still announces the claim that its archive had, until it notices that the session is dead.
func TestStaleClaimOfATwinDoesNotWin(t *testing.T) {
	ours := newClaims(moq.NewOrigin(1, moq.NewCache(1<<20)), "b", []string{"a"})
	ours.stake("cam", 2000)
	ours.note(claim{"a", resting}.path("cam"), true)
	ours.note(claim{"a", 1000}.path("cam"), true)
	if ours.beatenBy("cam") != "" {
		t.Error("a twin that is resting has won with its earlier claim")
	}

	theirs := newClaims(moq.NewOrigin(2, moq.NewCache(1<<20)), "a", []string{"b"})
	theirs.stake("cam", resting)
	theirs.note(claim{"b", 2000}.path("cam"), true)
	for _, step := range []struct {
		after time.Duration
		kept  bool
	}{{10 * time.Second, true}, {20 * time.Second, false}} {
		theirs.expire(time.Now().Add(step.after))
		if about, _ := theirs.about("cam"); about.own != step.kept {
			t.Errorf("after %v the twin has its resting claim: %t", step.after, about.own)
		}
	}
}
