package cluster_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// sparseReading is what a viewer gets of a track with unused numbers.
type sparseReading struct {
	groups []uint64
	gaps   []client.Gap
	last   time.Time // of its last frame
	ended  time.Time
	err    error
}

func readSparse(t *testing.T, origin *moq.Origin, c *client.Client) (got sparseReading) {
	how := client.ReadOptions{Fetch: true, OnGap: func(g client.Gap) { got.gaps = append(got.gaps, g) }}
	wanted := moq.SubscribeOptions{MaxAge: 30 * time.Second, Start: moq.Start{Kind: moq.StartFresh}}
	for f, err := range how.Frames(t.Context(), moq.NewBroadcast(origin.Cache(), c.Source("cam")), moq.TrackKey{Name: "v"}, wanted) {
		got.err = err
		if err == nil {
			got.groups, got.last = append(got.groups, f.Group), time.Now()
		}
	}
	got.ended = time.Now()
	return got
}

// Behind two links, an early and a late viewer get the groups of a publisher that declares its holes: all, at once, without a gap.
func TestUnusedNumbersReachEveryViewer(t *testing.T) {
	protocols := []func(*simmesh.Mesh){
		func(m *simmesh.Mesh) { m.SpeakLite(lite.V06) },
		func(m *simmesh.Mesh) { m.Speak(moqt.Draft18) },
		func(m *simmesh.Mesh) { m.SpeakLite(lite.V05) },
		func(m *simmesh.Mesh) { m.Speak(moqt.Draft14) },
		func(m *simmesh.Mesh) { m.Speak(moqt.Draft22) },
	}
	for seed := range testtool.Rounds(2, 10, 200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				numbering := testnumbers.SparseOf(seed)
				numbers := numbering.Numbers(120)
				m := simmesh.Prepare(t, 10*time.Millisecond, "b-a", "c-b")
				protocols[seed%len(protocols)](m)
				m.Start()
				origin, _ := m.Client("a", lite.RolePublisher)
				b := moq.NewBroadcast(origin.Cache(), nil)
				w, err := b.Create("v", moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: 1000})
				if err != nil {
					t.Fatal(err)
				}
				origin.Publish("cam", b)
				early, earlyClient := m.Client("c", lite.RoleSubscriber)
				late, lateClient := m.Client("c", lite.RoleSubscriber)
				time.Sleep(time.Second)
				var (
					got     [2]sparseReading
					reading sync.WaitGroup
				)
				reading.Go(func() { got[0] = readSparse(t, early, earlyClient) })
				time.Sleep(time.Second)
				var sent time.Time
				for i, n := range numbers {
					if i == 100 {
						reading.Go(func() { got[1] = readSparse(t, late, lateClient) })
					}
					numbering.Declare(w, uint64(i))
					if err := w.WriteGroup(n, moq.Frame{Timestamp: 100 * uint64(i), Payload: []byte("x")}); err != nil {
						t.Fatal(err)
					}
					sent = time.Now()
					time.Sleep(100 * time.Millisecond)
				}
				w.Finish()
				reading.Wait()
				for i, v := range got {
					want := numbers
					if i == 1 && len(v.groups) >= 20 { // not every protocol can ask for the past
						want = numbers[len(numbers)-len(v.groups):]
					}
					if !slices.Equal(v.groups, want) || len(v.gaps) > 0 || v.err != nil {
						t.Errorf("viewer %d has %d of %d groups, the gaps %v and the error %v", i, len(v.groups), len(want), v.gaps, v.err)
					}
					if delay, end := v.last.Sub(sent), v.ended.Sub(sent); delay > 100*time.Millisecond || end > 2*time.Second {
						t.Errorf("viewer %d has the last group after %v, and the end after %v", i, delay, end)
					}
				}
			})
		})
	}
}
