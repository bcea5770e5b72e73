package live

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

// tell sends a beat and compares what the reply would carry.
func tell(t *testing.T, s *Sessions, b heartbeat.Beat, wantAck uint64, wantResync bool, wantClosing ...string) {
	t.Helper()
	if b.Node == "" {
		b.Node = "n"
	}
	ack, resync, closing := s.Beat(noon, b)
	if ack != wantAck || resync != wantResync || !cmp.Equal(append([]string{}, closing...), append([]string{}, wantClosing...)) {
		t.Errorf("beat %d: ack %d, resync %v, close %v; want %d, %v, %v", b.Seq, ack, resync, closing, wantAck, wantResync, wantClosing)
	}
}

func whole(ids ...string) *heartbeat.Live { return &heartbeat.Live{Added: ids} }

func TestListFollowsChanges(t *testing.T) {
	s := New()
	tell(t, s, heartbeat.Beat{Seq: 1, Live: whole("a", "b")}, 1, false)
	tell(t, s, heartbeat.Beat{Seq: 2, Live: &heartbeat.Live{Base: 1, Added: []string{"c"}, Removed: []string{"a"}}}, 2, false)
	if s.Live("a") || !s.Live("b") || !slices.Equal(s.Places("c"), []string{"n"}) {
		t.Error("the list is not a less and c more")
	}
	tell(t, s, heartbeat.Beat{Seq: 2, Live: &heartbeat.Live{Base: 1, Removed: []string{"c"}}}, 2, false) // overtaken
	tell(t, s, heartbeat.Beat{Seq: 4, Live: &heartbeat.Live{Base: 1, Removed: []string{"c"}}}, 2, true)  // a reply was lost
	if !s.Live("c") {
		t.Error("a change to another list is applied")
	}
	tell(t, s, heartbeat.Beat{Seq: 5}, 2, false)
	tell(t, s, heartbeat.Beat{Seq: 6, Live: whole("d")}, 6, false)
	tell(t, s, heartbeat.Beat{Seq: 1, Instance: "new", Live: whole("e")}, 1, false) // the agent began anew
	if s.Live("d") || !s.Live("e") {
		t.Error("the whole list of a new agent does not replace the old one")
	}
}

func TestClosingIsRepeatedUntilAcknowledged(t *testing.T) {
	s := New()
	tell(t, s, heartbeat.Beat{Seq: 1, Live: whole("a", "b")}, 1, false)
	tell(t, s, heartbeat.Beat{Node: "m", Seq: 1, Live: whole("c")}, 1, false)
	s.Close([]string{"a"})
	tell(t, s, heartbeat.Beat{Seq: 2}, 1, false, "a")
	tell(t, s, heartbeat.Beat{Seq: 3}, 1, false, "a")
	tell(t, s, heartbeat.Beat{Node: "m", Seq: 2}, 1, false)
	tell(t, s, heartbeat.Beat{Seq: 4, Closed: []string{"a"}}, 1, false)
	tell(t, s, heartbeat.Beat{Seq: 5, Live: &heartbeat.Live{Base: 1, Removed: []string{"a"}}}, 5, false)
	tell(t, s, heartbeat.Beat{Seq: 6, Live: &heartbeat.Live{Base: 5, Added: []string{"a"}}}, 6, false, "a") // it came back
	s.Close(nil)                                                                                            // its token has expired
	tell(t, s, heartbeat.Beat{Seq: 7}, 6, false)
}

// A token that is closed, for whatever reason, is closed with the next beat of each relay
// where it has a session.
func TestClosingReachesEveryRelay(t *testing.T) {
	s := New()
	for _, node := range []string{"east", "west"} {
		tell(t, s, heartbeat.Beat{Node: node, Seq: 1, Live: whole("a", "b")}, 1, false)
	}
	s.Close([]string{"a"})
	for _, node := range []string{"east", "west"} {
		tell(t, s, heartbeat.Beat{Node: node, Seq: 2}, 1, false, "a")
	}
}

func TestAgentWithoutListGetsAll(t *testing.T) {
	s := New()
	s.Close([]string{"a"})
	tell(t, s, heartbeat.Beat{Node: "lists", Seq: 9, Live: &heartbeat.Live{Base: 8}}, 0, true) // we began anew, it did not
	tell(t, s, heartbeat.Beat{Seq: 1}, 0, false, "a")
	s.Close([]string{"a", "b"})
	tell(t, s, heartbeat.Beat{Seq: 2, Closed: []string{"a"}}, 0, false, "b")
	tell(t, s, heartbeat.Beat{Seq: 3, Live: whole("b", "c")}, 3, false, "b") // lists, and b is still there
}

func TestMissing(t *testing.T) {
	s := New()
	s.Await("came", noon)
	s.Await("missing", noon)
	s.Await("later", noon.Add(time.Second))
	if s.Lists("n") {
		t.Error("a node lists before it was heard")
	}
	tell(t, s, heartbeat.Beat{Seq: 1, Live: whole("came")}, 1, false)
	if got := s.Missing(noon); !cmp.Equal(got, []string{"missing"}) || !s.Lists("n") {
		t.Errorf("missing = %v", got)
	}
	if got := s.Missing(noon.Add(time.Second)); !cmp.Equal(got, []string{"later"}) {
		t.Errorf("missing a second later = %v", got)
	}
}

// One account's tokens leave room for those of others.
func TestAwaitingIsShared(t *testing.T) {
	s, taken := New(), 0
	for n := range MaxIDs {
		if s.AwaitOf("tn_greedy", strconv.Itoa(n), noon) {
			taken++
		}
	}
	if taken != MaxIDs/2 || !s.AwaitOf("tn_other", "other", noon) {
		t.Errorf("one account has %d of %d places, or the next has none", taken, MaxIDs)
	}
	tell(t, s, heartbeat.Beat{Seq: 1, Live: whole("0")}, 1, false)
	s.AwaitOf("tn_other", "other", noon) // again
	if got := s.Missing(noon); len(got) != taken || len(s.awaited) != 0 {
		t.Errorf("%d are missing, want %d; still counted: %v", len(got), taken, s.awaited)
	}
}

func TestEnded(t *testing.T) {
	s := New()
	tell(t, s, heartbeat.Beat{Seq: 1, Live: whole("a", "b")}, 1, false)
	tell(t, s, heartbeat.Beat{Node: "m", Seq: 1, Live: whole("b")}, 1, false)
	tell(t, s, heartbeat.Beat{Seq: 2, Live: whole()}, 2, false)
	if got := s.Ended(noon.Add(-time.Second)); len(got) > 0 {
		t.Errorf("ended too early: %v", got)
	}
	if got := s.Ended(noon); !cmp.Equal(got, []string{"a"}) {
		t.Errorf("ended = %v, want a: b goes on at m", got)
	}
	s.Recheck("a", noon)
	s.Recheck("b", noon)
	s.Forget(noon, func(node string) bool { return node == "n" })
	if got := s.Ended(noon); !cmp.Equal(got, []string{"a", "b"}) {
		t.Errorf("ended = %v, want a again, and b with its node", got)
	}
}

// TestSeatAtSeveralRelays: the relay that has listed a seat last keeps its viewer. A token may be anywhere.
func TestSeatAtSeveralRelays(t *testing.T) {
	s, seq := New(), uint64(0)
	expect := func(node, listed, want string) {
		t.Helper()
		seq++
		_, _, closing := s.Beat(time.Time{}, heartbeat.Beat{Node: node, Seq: seq, Live: &heartbeat.Live{Added: strings.Fields(listed)}})
		if got := strings.Join(closing, " "); got != want {
			t.Errorf("beat %d: %s is to close %q, want %q", seq, node, got, want)
		}
	}
	expect("a", "token seat:1", "")
	expect("b", "token seat:1", "")
	expect("a", "token seat:1", "seat:1")
	s.Close(nil)
	expect("a", "token seat:1", "seat:1") // its viewer has come back at once
	expect("c", "seat:1", "")
	expect("b", "token seat:1", "seat:1")
	expect("c", "", "")
	expect("b", "token seat:1", "")
	expect("a", "token", "")
	expect("b", "token", "")
	if ended := s.Ended(time.Time{}); len(ended) > 0 {
		t.Errorf("%v count as tokens that ended", ended)
	}
}
