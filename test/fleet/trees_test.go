//go:build e2e

package fleet

import (
	"encoding/json"
	"fmt"
	"math"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli/whatif"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// TestCheapestTrees follows one stream in six regions through new prices, the death of the API, and that of a hub.
//
// No region is cheaper to reach through the hub than directly, so only a tree for the whole audience finds it.
func TestCheapestTrees(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	const cheapSenders = `"hub":{"between_regions":1},"north":{"between_regions":3}`
	f := newTreeFleet(t, "west", "south", "north", "asia", "hub")
	f.setPrices(cheapSenders)
	f.StartAll(t)
	f.goLive("east", "west", "south", "north", "asia")
	f.awaitTree("all pull from home", parents{"west": "east", "south": "east", "north": "east", "asia": "east"})

	f.SetFleetFile(t, testfleet.Settings{"cheapest_trees": true})
	f.awaitTree("the tree through the hub", parents{"hub": "east", "west": "hub", "south": "hub", "north": "hub", "asia": "hub"})
	f.expectNoLoss()

	f.setPrices(cheapSenders + `,"west":{"to":{"asia":0.2}}`)
	repriced := parents{"hub": "east", "west": "hub", "south": "hub", "north": "hub", "asia": "west"}
	f.awaitTree("the tree for a new price", repriced)
	f.expectNoLoss()
	f.compareBillWithWhatIf()

	token := f.viewerToken()
	f.Control.Signal(syscall.SIGKILL)
	f.viewers["north"].Stop()
	f.viewers["asia"].Await(t, 7*treeFrameRate) // every relay has asked for its peers in vain
	f.watch("north", token)
	f.expectNoLoss()
	f.awaitTree("the same tree without the API", repriced)

	f.Start(t, f.Control)
	f.AwaitState(t, "up")
	f.expectNoLoss()
	f.awaitTree("the same tree with the API", repriced)

	killed := time.Now()
	f.origin("hub").Signal(syscall.SIGKILL)
	// This costs 15.2, and the next cheapest tree 18.
	f.awaitTree("the tree without the hub", parents{"north": "east", "west": "north", "south": "north", "asia": "west"})
	if took := time.Since(killed); testtool.Long && took > time.Minute {
		t.Errorf("the cheapest tree without the hub took %v, want at most a minute", took)
	}
	f.awaitFrames(10)
	for region, v := range f.viewers {
		t.Logf("longest silence in %s since the hub died: %v", region, v.Came.SilenceSince(killed).Round(time.Millisecond))
	}
}

// compareBillWithWhatIf publishes 5 Mbit/s for a while, and compares the bill of each link with the prediction.
// The bill includes the headers and acknowledgements of QUIC, and the prediction does not. The hub sends
// both over links that it dials, to the fallback origins west and south, and over one that the north dials.
//
// Relays report their links some seconds apart. The stream is therefore light at both ends of the window, and the length
// of the window is worked out from the bytes that were published in it.
func (f *treeFleet) compareBillWithWhatIf() {
	const (
		mbps           = 5
		bytesPerSecond = mbps * 1e6 / 8
	)
	var answer whatif.Answer
	ask := f.Command("moqmesh", "what-if", f.Folder.Path(plan.FleetPart+".json"), "--json", "--streams", "1", "--viewers", "1", "--mbps", fmt.Sprint(mbps))
	if err := json.Unmarshal(testproc.Run(f.t, "what-if", ask), &answer); err != nil {
		f.t.Fatal(err)
	}
	before, publishedBefore := f.linkBill(), f.published.Load()
	f.frameSize.Store(bytesPerSecond / treeFrameRate)
	f.viewers["asia"].Await(f.t, 10*treeFrameRate)
	f.frameSize.Store(lightFrameSize)
	f.awaitFrames(2)
	after := f.awaitReports(answer.Links)
	days := float64(f.published.Load()-publishedBefore) / bytesPerSecond / (24 * 3600)

	var billed, predicted float64
	for ends, cost := range after {
		billed += cost - before[ends]
	}
	for _, l := range answer.Links {
		ends := [2]string{l.Sender, l.Receiver}
		got, want := after[ends]-before[ends], l.PerDay.After*days
		if math.Abs(got/want-1) > 0.05 {
			f.t.Errorf("the link from %s to %s has cost %.6f, want %.6f within 5 %%", l.Sender, l.Receiver, got, want)
		}
		f.t.Logf("the bill from %s to %s is %.4f times the prediction", l.Sender, l.Receiver, got/want)
		predicted += want
	}
	if math.Abs(billed/predicted-1) > 0.05 {
		f.t.Errorf("the links have cost %.6f, want %.6f within 5 %%; from %v to %v", billed, predicted, before, after)
	}
	f.t.Logf("the bill for links is %.4f times the prediction", billed/predicted)
}

// linkBill returns what the links have cost so far, by sender and receiver.
func (f *treeFleet) linkBill() map[[2]string]float64 {
	var costs apitypes.Costs
	f.Must(f.t, "GET", "/v1/costs", testfleet.OperatorKey, nil, &costs)
	bill := make(map[[2]string]float64)
	for _, item := range costs.Items {
		if item.From != "" { // the relay that pulls
			bill[[2]string{item.To, item.From}] = item.Cost
		}
	}
	return bill
}

// awaitReports returns the bill once it has all that some links have carried until now. That takes two reports of each,
// since the first may be on its way already.
func (f *treeFleet) awaitReports(links []whatif.Link) map[[2]string]float64 {
	bill, reports := f.linkBill(), make(map[whatif.Link]int)
	testproc.Eventually(f.t, "two reports of each link", func() (err error) {
		last := bill
		bill = f.linkBill()
		for _, l := range links {
			if ends := [2]string{l.Sender, l.Receiver}; bill[ends] != last[ends] {
				reports[l]++
			}
			if reports[l] < 2 {
				err = fmt.Errorf("the link from %s to %s has had %d in %v", l.Sender, l.Receiver, reports[l], bill)
			}
		}
		return err
	})
	return bill
}
