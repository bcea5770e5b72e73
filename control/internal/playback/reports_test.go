package playback

import (
	"fmt"
	"math"
	"net/netip"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

func yes() bool { return true }
func no() bool  { return false }

// start returns a report of the nth viewer of an account.
func start(scope string, n int, took time.Duration) Report {
	id := fmt.Sprint(scope, n)
	return Report{Region: "eu", Node: "edge", Scope: scope, Token: id, Seat: id, Address: netip.AddrFrom4([4]byte{10, 0, byte(n >> 8), byte(n)}), FirstFrame: took}
}

func minute(scope string, n, stalls int, stalled time.Duration) Report {
	v := start(scope, n, 0)
	v.Watched, v.Stalls, v.Stalled = time.Minute, stalls, stalled
	return v
}

func figures(r *Reports, now time.Time) apitypes.RegionPlayback {
	return r.Figures(now, []apitypes.RegionPlayback{{ID: "eu"}}).Regions[0]
}

func near(t *testing.T, what string, got *float64, want float64) {
	t.Helper()
	if got == nil {
		t.Errorf("no %s", what)
	} else if math.Abs(*got-want) > want*0.05 {
		t.Errorf("%s is %v, want %v", what, *got, want)
	}
}

func TestFigures(t *testing.T) {
	var r Reports
	for n := range 100 {
		at := noon.Add(time.Duration(n) * 6 * time.Second)
		r.Add(at, start("a", n, time.Duration(n+1)*10*time.Millisecond), yes)
		r.Add(at, minute("a", n, n/90, time.Duration(n/90)*6*time.Second), yes)
	}
	v := figures(&r, noon.Add(14*time.Minute))
	near(t, "median", v.FirstFrameMedianMs, 500)
	near(t, "95th percentile", v.FirstFrameP95Ms, 950)
	near(t, "stalls", v.StallsPerHour, 6)
	near(t, "stalled", v.StalledShare, 0.01)
	if v.FirstFrames != 100 || v.WatchedS != 6000 || v.Ignored != 0 {
		t.Errorf("%+v", v)
	}
	if v := figures(&r, noon.Add(15*time.Minute)); v.FirstFrames != 50 {
		t.Errorf("%d reports are left of the second five minutes, want 50", v.FirstFrames)
	}
	if v := figures(&r, noon.Add(time.Hour)); v != (apitypes.RegionPlayback{ID: "eu"}) {
		t.Errorf("an hour later: %+v", v)
	}
}

func TestReportsNeedASession(t *testing.T) {
	var r Reports
	r.Add(noon, start("a", 1, time.Second), no)
	r.Add(noon, start("a", 2, time.Second), no)
	r.Add(noon, minute("a", 1, 1, time.Second), no)
	r.Listed(noon, "another", []string{"a2"})
	r.Listed(noon, "edge", []string{"a1", "a1"})
	r.Listed(noon.Add(patience), "edge", []string{"a2"})
	if v := figures(&r, noon.Add(patience)); v.FirstFrames != 1 || v.WatchedS != 0 || v.Ignored != 2 || len(r.waiters) != 0 {
		t.Errorf("%+v", v)
	}
}

func TestOneViewerCountsLittle(t *testing.T) {
	var seat, address Reports
	for n := range 1000 {
		lie := minute("a", n, math.MaxInt, 24*time.Hour)
		lie.Watched = 24 * time.Hour
		for _, v := range []Report{start("a", n, time.Hour), lie} {
			moving := v
			moving.Seat = "one"
			seat.Add(noon, moving, yes)
			v.Address = netip.MustParseAddr(fmt.Sprintf("2001:db8::%x", n))
			address.Add(noon, v, yes)
		}
	}
	if v := figures(&seat, noon); v.FirstFrames != 1 || v.WatchedS != 360 || *v.StallsPerHour != 360 || *v.StalledShare != 1 {
		t.Errorf("one seat: %+v", v)
	}
	if v := figures(&address, noon); v.FirstFrames != 10 || v.WatchedS != 3600 {
		t.Errorf("one network: %+v", v)
	}
}

func TestOneAccountDoesNotDecide(t *testing.T) {
	for lie, want := range map[time.Duration]float64{time.Millisecond: 200, time.Minute: 300} {
		var r Reports
		for n := range 5000 {
			r.Add(noon, start("liar", n, lie), yes)
			r.Add(noon, minute("liar", n, 6, time.Minute), yes)
			r.Add(noon, start("liar", n+5000, lie), no)
		}
		if len(r.waiting) != maxAccountWaiting || r.sources != maxTallySources {
			t.Errorf("one account has %d reports waiting and %d sources", len(r.waiting), r.sources)
		}
		r.Add(noon, start("a", 1, 200*time.Millisecond), no)
		r.Listed(noon, "edge", []string{"a1"})
		r.Add(noon, start("b", 1, 300*time.Millisecond), yes)
		r.Add(noon, minute("a", 1, 0, 0), yes)
		r.Add(noon, minute("b", 1, 0, 0), yes)
		v := figures(&r, noon)
		near(t, "median", v.FirstFrameMedianMs, want)
		near(t, "95th percentile", v.FirstFrameP95Ms, want)
		near(t, "stalls", v.StallsPerHour, 0)
		near(t, "stalled", v.StalledShare, 0)
	}
}
