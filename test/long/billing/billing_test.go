//go:build e2e

package billing

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// audienceOfEach is the number of viewers at each of the two relays.
func audienceOfEach() int {
	if testtool.Long {
		return 100
	}
	return 3
}

// awaitSessions waits until the records of all viewers have been counted, and returns their bytes.
func (f *meteredFleet) awaitSessions(want int) (sent int64) {
	testproc.Eventually(f.t, "every session is counted", func() error {
		u := f.billed("")
		if sent = u.SentBytes; u.Sessions != int64(want) {
			return fmt.Errorf("%d sessions, want %d", u.Sessions, want)
		}
		return nil
	})
	return sent
}

// awaitListed waits until a relay has listed its viewers' sessions, so that they are logged even if it is killed.
func (f *meteredFleet) awaitListed(relay *testfleet.Relay, want int) {
	testproc.Eventually(f.t, relay.Name+" lists its open sessions", func() error {
		open, _, err := sessionlog.ReadOpen(relay.SessionLog())
		if open = slices.DeleteFunc(open, func(r sessionlog.Record) bool { return r.Kind != sessionlog.Viewer }); err == nil && len(open) != want {
			err = fmt.Errorf("%d viewers, want %d", len(open), want)
		}
		return err
	})
}

// checkpointed returns the bytes of viewers in a relay's list of open sessions, which survives a crash.
func (f *meteredFleet) checkpointed(relay *testfleet.Relay) (sent int64) {
	open, _, err := sessionlog.ReadOpen(relay.SessionLog())
	if err != nil {
		f.t.Fatal(err)
	}
	for _, r := range open {
		if r.Kind == sessionlog.Viewer {
			sent += int64(r.SentBytes)
		}
	}
	return sent
}

// awaitCheckpoint waits until that list has all bytes that the relay has sent to viewers so far.
func (f *meteredFleet) awaitCheckpoint(relay *testfleet.Relay) {
	sent := f.doors[relay].Down.Count().Offered
	testproc.Eventually(f.t, relay.Name+" writes a checkpoint", func() error {
		if got := f.checkpointed(relay); got < sent {
			return fmt.Errorf("%d of %d bytes", got, sent)
		}
		return nil
	})
}

// awaitBilled waits until the API has billed as many bytes as have been sent so far. One relay alone can make up that sum.
func (f *meteredFleet) awaitBilled() {
	sent := f.wire()
	testproc.Eventually(f.t, "open sessions are billed", func() error {
		if u := f.billed(""); u.SentBytes < sent {
			return fmt.Errorf("%d of %d bytes", u.SentBytes, sent)
		}
		return nil
	})
}

// The bill agrees with the wire while all goes well: within 1 % for viewers, and within 2 % for the link.
func TestBillAgreesWithTheWire(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	f := startMeteredFleet(t, testproc.Program(t, ""))
	_, leaveOrigin := f.watch(f.Origin, audienceOfEach())
	_, leaveEdge := f.watch(f.edge, audienceOfEach())
	f.awaitBilled()
	if testtool.Long {
		time.Sleep(3 * time.Minute)
	}
	f.awaitBilled()
	leaveOrigin()
	leaveEdge()
	billed, wire := f.awaitSessions(2*audienceOfEach()), f.wire()
	if billed > wire || billed < wire*99/100 {
		t.Errorf("%d bytes billed, %d on the wire", billed, wire)
	}
	f.edge.Stop()
	var link, account int64
	testproc.Eventually(t, "the link is metered", func() error {
		if link, account = f.linkBilled(); link < f.link.Down.Count().Offered*98/100 {
			return fmt.Errorf("%d of %d bytes", link, f.link.Down.Count().Offered)
		}
		return nil
	})
	linkWire := f.link.Down.Count().Offered
	if link > linkWire || account < link/2 {
		t.Errorf("the link: %d bytes metered, %d of them for the account, %d on the wire", link, account, linkWire)
	}
	t.Logf("viewers: %d bytes billed, %d on the wire; link: %d metered, %d for the account, %d on the wire",
		billed, wire, link, account, linkWire)
}

// An agent, the API and a relay are killed, and for a while all three are dead. The long form runs for three minutes,
// across the end of a month, which comes while the API is dead.
func TestBillSurvivesKills(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	programs, env := testproc.Program(t, ""), ""
	var monthEnds, nextMonth time.Time // by the test's clock, and by that of the programs
	if testtool.Long {
		programs = testproc.BuildWithShiftedClock(t)
		monthEnds = time.Now().Add(90 * time.Second).Truncate(time.Second)
		nextMonth = time.Date(monthEnds.Year(), monthEnds.Month()+2, 1, 0, 0, 0, 0, time.UTC)
		env = testproc.ShiftClock(nextMonth.Sub(monthEnds))
	}
	until := func(d time.Duration) { time.Sleep(time.Until(monthEnds.Add(d))) } // at once in the short form
	f := startMeteredFleet(t, programs, env)
	_, leaveOrigin := f.watch(f.Origin, audienceOfEach())
	began := time.Now()
	_, leaveEdge := f.watch(f.edge, audienceOfEach())
	f.awaitBilled()
	f.awaitListed(f.edge, audienceOfEach())

	until(-50 * time.Second)
	f.edge.Agent.Kill()
	until(-20 * time.Second)
	f.Control.Kill()
	until(0)
	firstMonth := f.wire()
	f.awaitCheckpoint(f.edge) // with bytes that the API has not heard of
	until(18 * time.Second)
	f.edge.Kill()
	tenSeconds := f.doors[f.edge].Down.Count().Offered * int64(10*time.Second) / int64(time.Since(began))
	leaveEdge()
	unrecorded := f.doors[f.edge].Down.Count().Offered - f.checkpointed(f.edge)
	until(25 * time.Second)
	f.Start(t, f.edge.Part)
	f.edge.AwaitAccount(t)
	f.Start(t, f.Control, f.edge.Agent)
	_, leaveEdge = f.watch(f.edge, audienceOfEach())
	until(100 * time.Second)
	leaveOrigin()
	leaveEdge()

	billed, wire := f.awaitSessions(3*audienceOfEach()), f.wire()
	t.Logf("%d bytes billed, %d on the wire, %d of them after the last checkpoint", billed, wire, unrecorded)
	if billed > wire || billed < (wire-unrecorded)*99/100 {
		t.Error("want all bytes up to the killed relay's last checkpoint, within 1 %, and no more than were sent")
	}
	if testtool.Long {
		if wire-billed > tenSeconds {
			t.Errorf("more is missing than the %d bytes that the killed relay sent in 10 s", tenSeconds)
		}
		before := f.billed("to=" + nextMonth.Format("2006-01")).SentBytes
		t.Logf("the first month: %d bytes billed, %d on the wire", before, firstMonth)
		if before < firstMonth*99/100 || before > firstMonth*101/100 {
			t.Error("the first month is wrong")
		}
	}
}

// At its limit on traffic an account loses its viewers, within 15 s in the long form, and keeps its publisher.
func TestQuotaCutsOff(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	f := startMeteredFleet(t, testproc.Program(t, ""))
	viewers, _ := f.watch(f.edge, audienceOfEach())
	limit := f.wire() + int64(audienceOfEach())*50_000
	f.Must(t, "PATCH", "/v1/accounts/"+f.Scope, testfleet.OperatorKey,
		fmt.Sprintf(`{"max_month_bytes":%d,"over_limit":"cut_off"}`, limit), new(any))
	testproc.Eventually(t, "the limit is reached", func() error {
		if sent := f.wire(); sent < limit {
			return fmt.Errorf("%d of %d bytes", sent, limit)
		}
		return nil
	})
	reached := time.Now()
	for _, session := range viewers {
		select {
		case <-session.Done():
		case <-time.After(testproc.Timeout):
			t.Fatal("a viewer was not cut off")
		}
	}
	took := time.Since(reached)
	t.Logf("the last viewer was cut off %v after the limit", took.Round(100*time.Millisecond))
	if testtool.Long && took > 15*time.Second {
		t.Error("that is more than 15 s")
	}
	if f.publishing.Err() != nil {
		t.Error("the publisher was cut off")
	}
}
