//go:build e2e && linux

package diagnosis

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const (
	// atOnce is how many fleets two cores carry without starving any.
	atOnce = 6
	// noticeable is the freeze from which a fault has to be found. The answers count one from a second.
	noticeable = 2 * time.Second
	// recovered is how many frames in a row end a fault's effects.
	recovered = 90
)

// outcome is how the answers of a case compare with the truth.
type outcome string

const (
	right     outcome = "right"
	wrong     outcome = "wrong"     // an answer names a place that had no fault
	undecided outcome = "undecided" // the answers miss the fault, or cannot tell its place
	harmless  outcome = "harmless"  // the viewer did not notice the fault, and no answer is wrong
	// disturbed cases have a second fault, whatever the answers are: the machine stood still, and with it the test itself.
	disturbed outcome = "disturbed"
)

// proof is how many cases the long forms need. They draw more, since some faults are harmless.
const proof = 200

// The long form is the proof: the right place in 95 % of the faults that the viewer noticed, and a wrong one in at most 2 %.
// The rule was developed with seeds below 101,000, of which the short form has one for each place.
func TestFaults(t *testing.T) {
	count := play(t, seeds(t, []uint64{17, 21, 22, 23, 25, 26, 27}, 300_000, 230), false)
	noticed := count[right] + count[wrong] + count[undecided]
	if 100*count[right] < 95*noticed || 100*count[wrong] > 2*noticed || testtool.Long && noticed < proof {
		t.Errorf("of %d faults, %d were placed rightly and %d wrongly", noticed, count[right], count[wrong])
	}
}

func TestHealthy(t *testing.T) {
	count := play(t, seeds(t, []uint64{0, 1, 2}, 200_000, 210), true)
	if count[wrong]+count[undecided] > 0 || testtool.Long && count[right] < proof {
		t.Errorf("not enough healthy cases were judged good: %v", count)
	}
}

// seeds returns those of MOQMESH_SEEDS, or else those of the short or the long form.
func seeds(t *testing.T, short []uint64, first, long uint64) (all []uint64) {
	last := first + long - 1
	if text := os.Getenv("MOQMESH_SEEDS"); text != "" {
		if _, err := fmt.Sscanf(text, "%d-%d", &first, &last); err != nil {
			t.Fatalf("MOQMESH_SEEDS: found %q, want FIRST-LAST", text)
		}
	} else if !testtool.Long {
		return short
	}
	for seed := first; seed <= last; seed++ {
		all = append(all, seed)
	}
	return all
}

// play runs cases side by side, and counts their outcomes.
func play(t *testing.T, seeds []uint64, healthy bool) map[outcome]int {
	film := makeFilm(t)
	var mu sync.Mutex
	count, byPlace := map[outcome]int{}, map[apitypes.Place]map[outcome]int{}
	run, wait := testproc.SideBySide(t, atOnce)
	for _, seed := range seeds {
		run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			p := newPlan(seed, healthy)
			result := playCase(t, p, film)
			mu.Lock()
			defer mu.Unlock()
			if byPlace[p.fault.place] == nil {
				byPlace[p.fault.place] = map[outcome]int{}
			}
			count[result]++
			byPlace[p.fault.place][result]++
		})
	}
	wait()
	for _, place := range slices.Sorted(maps.Keys(byPlace)) {
		t.Logf("%-17s %v", place, byPlace[place])
	}
	t.Logf("in all: %v", count)
	return count
}

func playCase(t *testing.T, p plan, film string) outcome {
	began := time.Now()
	r, v := start(t, p, film)
	time.Sleep(p.warmUp)
	r.inject(t, v)
	r.awaitPlayback(t, v)
	v.leave()
	seen := v.screen.read()
	r.endShow(t)
	r.flush(t)

	stream, viewer := r.answers(t, began)
	noticed := seen.allFrozen() >= noticeable || seen.dropped >= recovered/2
	result := judge(r, noticed, stream, viewer)
	if seen.longestPause >= freezeAfter {
		result = disturbed
	}
	t.Logf("%s: %v; frozen for %v; the stream: %s; the viewer: %s", result, p, seen.allFrozen().Round(100*time.Millisecond), brief(stream), brief(viewer))
	if result == wrong || result == undecided {
		text, _ := json.MarshalIndent([]apitypes.Answer{stream, viewer}, "", "  ") // answers always encode
		t.Logf("%s", text)
		r.keepStore(t)
	}
	return result
}

func start(t *testing.T, p plan, film string) (*route, *viewer) {
	r := startRoute(t, p, film)
	v := startViewer(t, r)
	r.awaitPlayback(t, v)
	return r, v
}

// awaitPlayback waits until the screen has shown some seconds without a freeze.
func (r *route) awaitPlayback(t *testing.T, v *viewer) {
	since := v.screen.read()
	testproc.Eventually(t, "the viewer plays", func() error {
		r.reconnect(t)
		now := v.screen.read()
		if now.allFrozen() != since.allFrozen() {
			since = now
		}
		if now.frames-since.frames < recovered {
			return fmt.Errorf("%+v", now)
		}
		return nil
	})
}

// answers returns those that the operator gets about the whole case, once the API expects no more evidence.
func (r *route) answers(t *testing.T, from time.Time) (stream, viewer apitypes.Answer) {
	period := "from=" + from.UTC().Format(time.RFC3339)
	testproc.Eventually(t, "the answers are final", func() error {
		stream, viewer = apitypes.Answer{}, apitypes.Answer{}
		r.Must(t, "GET", "/v1/streams/"+r.stream+"/diagnosis?"+period, testfleet.OperatorKey, nil, &stream)
		r.Must(t, "GET", "/v1/streams/"+r.stream+"/viewers/diagnosis?subject="+subject+"&"+period, testfleet.OperatorKey, nil, &viewer)
		for _, f := range slices.Concat(stream.Findings, viewer.Findings) {
			if strings.Contains(f.Summary, "too early") {
				return testproc.ErrNotYet
			}
		}
		return nil
	})
	return stream, viewer
}

// keepStore copies the API's store, with the evidence, to where "go test -artifacts" keeps it.
func (r *route) keepStore(t *testing.T) {
	r.Control.Stop()
	if err := os.CopyFS(t.ArtifactDir()+"/fleet", os.DirFS(string(r.Folder))); err != nil {
		t.Log(err)
	}
}

// judge compares the answers with the fault. The viewer's has to name it. So has the stream's, if a part of the fleet could see it.
func judge(r *route, noticed bool, stream, viewer apitypes.Answer) outcome {
	f := r.plan.fault
	for _, a := range []apitypes.Answer{stream, viewer} {
		if a.Verdict == apitypes.VerdictFault && (f.place == "" || a.Place != apitypes.PlaceUnknown && !r.names(a)) {
			return wrong
		}
	}
	lastRelayGone := f.place == apitypes.PlaceRelay && f.kind == "crash" && f.index == r.plan.links
	onlyViewer := f.place == apitypes.PlaceConnection || f.place == apitypes.PlaceDevice || lastRelayGone
	switch {
	case f.place == "" && stream.Verdict == apitypes.VerdictGood && viewer.Verdict == apitypes.VerdictGood:
		return right
	case f.place == "":
		return undecided
	case !noticed:
		return harmless
	case r.names(viewer) && (r.names(stream) || onlyViewer && stream.Verdict == apitypes.VerdictGood):
		return right
	}
	return undecided
}

// names reports whether an answer has the fault's place, and for a link or relay the right one.
func (r *route) names(a apitypes.Answer) bool {
	f := r.plan.fault
	if a.Place != f.place {
		return false
	}
	worst := a.Findings[slices.IndexFunc(a.Findings, func(found apitypes.Finding) bool { return found.Summary == a.Summary })]
	switch f.place {
	case apitypes.PlaceLink:
		return worst.Upstream == r.Relays[f.index].ID() && worst.Node == r.Relays[f.index+1].ID()
	case apitypes.PlaceRelay:
		return worst.Node == r.Relays[f.index].ID()
	}
	return true
}

func brief(a apitypes.Answer) string {
	words := []string{string(a.Verdict)}
	for _, f := range a.Findings {
		words = append(words, fmt.Sprintf("%s(%s) %.1f s", f.Place, f.Node, f.ImpairedS))
	}
	return strings.Join(words, " ")
}
