//go:build e2e

package fleet

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/relay/topology"
)

// The stream of a [treeFleet]: frames a second, and their usual size in bytes.
const (
	treeFrameRate  = 25
	lightFrameSize = 100
)

// parents names the region from which each region pulls a stream.
type parents map[string]string

// treeFleet has one relay in each region, with home in the east, and one stream. The region "hub" serves no viewers.
type treeFleet struct {
	*testfleet.Fleet
	t       *testing.T
	stream  string
	viewers map[string]testrelay.Viewer // by region

	frameSize atomic.Int64 // of the frames that are published from now on
	published atomic.Int64 // bytes in all frames so far
}

// newTreeFleet configures the east and further regions, which have to include "hub".
func newTreeFleet(t *testing.T, regions ...string) *treeFleet {
	options := testfleet.Options{TLS: true}
	for _, id := range regions {
		options.Regions = append(options.Regions, testfleet.Region{ID: id})
	}
	f := &treeFleet{Fleet: testfleet.New(t, options), t: t, viewers: make(map[string]testrelay.Viewer)}
	f.SetFleetEntry(t, "hub", testfleet.Settings{"transit": true})
	f.SetFleetEntry(t, "hub-origin", testfleet.Settings{"viewers": false})
	f.frameSize.Store(lightFrameSize)
	return f
}

func (f *treeFleet) origin(region string) *testfleet.Relay { return f.Relay(region + "-origin") }

// setPrices lets a gigabyte cost 9 between regions, unless from says otherwise. That has members of prices_per_gb.from.
func (f *treeFleet) setPrices(from string) {
	f.SetFleetFile(f.t, testfleet.Settings{"prices_per_gb": json.RawMessage(`{"currency":"USD","between_regions":9,"from":{` + from + `}}`)})
}

// goLive publishes the stream at all the origins that come with its token, and watches it in some regions.
func (f *treeFleet) goLive(audience ...string) {
	f.stream = f.OpenStream(f.t)
	var to apitypes.PublisherAnswerBody
	f.Must(f.t, "POST", "/v1/tokens/publisher", f.Account, map[string]any{"stream": f.stream}, &to)
	flags := []string{"--name", to.Broadcast, "--group-size", strconv.Itoa(testrelay.StreamGroup)}
	cmd := f.ClientCommand(to.Token, slices.Concat([]string{"publish"}, to.URLs, flags)...)
	input, err := cmd.StdinPipe()
	if err != nil {
		f.t.Fatal(err)
	}
	var feeding sync.WaitGroup
	f.t.Cleanup(feeding.Wait)
	testproc.Start(f.t, "publisher", cmd)
	feeding.Go(func() { f.feed(f.t.Context(), input) })
	f.AwaitPublisher(f.t, homeOrigin)
	for _, region := range audience {
		f.watch(region, f.viewerToken())
	}
	f.awaitFrames(5)
}

// feed writes a line for each frame, until ctx or the publisher ends.
func (f *treeFleet) feed(ctx context.Context, publisher io.Writer) {
	for frames := time.Tick(time.Second / treeFrameRate); ctx.Err() == nil; <-frames {
		size := f.frameSize.Load()
		if _, err := publisher.Write(append(bytes.Repeat([]byte("x"), int(size)), '\n')); err != nil {
			return
		}
		f.published.Add(size)
	}
}

func (f *treeFleet) viewerToken() string {
	return f.Call(f.t, "POST", "/v1/tokens/viewer", f.Account, map[string]any{"stream": f.stream})["token"].(string)
}

// watch starts the viewer of a region. It skips no group for being late, so a missing frame is one that relays have lost.
func (f *treeFleet) watch(region, token string) {
	came := new(testrelay.Arrivals)
	cmd := f.ClientCommand(token, "subscribe", f.origin(region).AccountURL(), "--name", "demo", "--json", "--max-age", "30s")
	cmd.Stdout = came
	f.viewers[region] = testrelay.Viewer{Process: testproc.Start(f.t, "viewer-"+region, cmd), Came: came}
}

// awaitFrames waits until every viewer has got more frames.
func (f *treeFleet) awaitFrames(n int) {
	f.t.Helper()
	for _, v := range f.viewers {
		v.Await(f.t, n)
	}
}

// expectNoLoss checks that every viewer goes on, and has got every frame since its first.
func (f *treeFleet) expectNoLoss() {
	f.t.Helper()
	f.awaitFrames(testrelay.StreamGroup)
	for _, v := range f.viewers {
		v.Intact(f.t)
	}
}

// tree returns the routes over which the running relays bring the stream to the viewers.
func (f *treeFleet) tree() (parents, error) {
	regions, serving := make(map[string]string), make(map[string]topology.Candidate) // by hop id, and by region
	for _, r := range f.Relays {
		if !r.Running() {
			continue
		}
		routes, err := r.Routes("demo")
		if err != nil {
			return nil, err
		}
		region := strings.TrimSuffix(r.ID(), "-origin")
		regions[routes.OriginID] = region
		if len(routes.Why.Candidates) > 0 {
			serving[region] = routes.Why.Candidates[0]
		}
	}
	tree := make(parents)
	for region := range f.viewers {
		for tree[region] == "" && serving[region].Source != topology.FromClient {
			parent := regions[serving[region].HopID]
			if parent == "" {
				return nil, fmt.Errorf("%s has no route from a running relay: %+v", region, serving[region])
			}
			tree[region], region = parent, parent
		}
	}
	return tree, nil
}

func (f *treeFleet) awaitTree(what string, want parents) {
	f.t.Helper()
	began := time.Now()
	testproc.Eventually(f.t, what, func() error {
		got, err := f.tree()
		if err == nil && !maps.Equal(got, want) {
			err = fmt.Errorf("the regions pull from %v, want %v", got, want)
		}
		return err
	})
	f.t.Logf("%s: after %v", what, time.Since(began).Round(100*time.Millisecond))
}

// plannedTree returns what the API says about the tree of the stream.
func (f *treeFleet) plannedTree() (tree apitypes.StreamTree) {
	f.t.Helper()
	f.Must(f.t, "GET", "/v1/fleet/tree?stream="+f.stream, testfleet.OperatorKey, nil, &tree)
	return tree
}
