//go:build e2e

package noisy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// excess is one way in which an account uses too much.
type excess struct {
	name string
	// start starts the load, which lasts until the end of its test, and passes what the account is told to the round.
	start func(*testing.T, *round)

	told           string // is part of the explanation that the account has to get
	part, counter  string // where the refusals are counted
	role, resource string // of the alert; "" = the limit is the account's own, which raises none
}

var excesses = []excess{
	{"tracks", fillCache, "evicted", "relay", `moqmesh_relay_cache_dropped_groups_total{reason="ceiling"}`, "relay", "cache"},
	{"subscriptions", subscribeToAll, "overloaded", "relay", `moqmesh_relay_account_limited_total{limit="memory"}`, "relay", "sessions"},
	{"viewers", crowdRelay, "this account has its share", "relay", `moqmesh_relay_account_limited_total{limit="memory"}`, "relay", "sessions"},
	{"bitrate", exceedBitrate, "more than its limit", "relay", `moqmesh_relay_account_limited_total{limit="account_bitrate"}`, "", ""},
	{"bytes", floodIngest, "the ingest is out of memory", "ingest", `moqmesh_ingest_limited_total{limit="memory"}`, "ingest", "memory"},
	{"encoders", crowdIngest, "as many broadcasts as it takes", "ingest", `moqmesh_ingest_limited_total{limit="encoders"}`, "ingest", "encoders"},
	{"HLS requests", crowdFront, "too many connections", "front", "moqmesh_front_evicted_connections_total", "front", "connections"},
	{"clips", stallClips, "this account has its share", "archive", "moqmesh_archive_clip_failures_total", "archive", "memory"},
	{"transcoding", fillTranscoder, "evicted", "transcode", "moqmesh_transcode_evictions_total", "transcode", "broadcasts"},
	{"thumbnails", crowdThumbnails, "this account has its share", "transcode", `moqmesh_transcode_thumbnail_refusals_total{reason="busy"}`, "transcode", "thumbnails"},
	{"API calls", floodAPI, "too many", "control", "moqmesh_control_calls_limited_total", "", ""},
}

// refusalTimeout is the longest that a refusal may take once the load is there. It is generous, because the machine is busy, but
// below the timeouts of clients.
const refusalTimeout = 20 * time.Second

// TestNoisyNeighbours runs each excess once, in random order and size, beside an account that must lose nothing. Each seed is a
// subtest, so -run 'Neighbours/seed=3/clips' repeats a failure.
func TestNoisyNeighbours(t *testing.T) {
	low, high := encodeClip(t, 2_000_000), encodeClip(t, 8_000_000)
	seeds := uint64(1)
	if testtool.Long {
		seeds = 8
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { runNeighbours(t, seed, low, high) })
	}
}

func runNeighbours(t *testing.T, seed uint64, low, high clip) {
	// The default number of slots depends on the cores. The memory holds the ladders of three broadcasts, so the slots run out first.
	s := startServer(t, "transcode.limits.broadcasts = 2\ntranscode.limits.ffmpeg_total_memory = '192MiB'\n"+thumbnailSettings)
	calm := startShow(t, s.addAccount(t, "calm"), "show", low)
	loud := startShow(t, s.addAccount(t, "loud"), "show", high)
	accounts := make([]*account, len(excesses))
	for i, e := range excesses { // now, so that all parts know them in time
		accounts[i] = s.addAccount(t, e.name)
	}
	calm.addViewers(t, 2)
	calm.awaitGroups(t, 1)

	for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(excesses)) {
		t.Run(excesses[i].name, func(t *testing.T) {
			r := &round{random: rand.New(rand.NewPCG(seed, uint64(i+1))), greedy: accounts[i], calm: calm, loud: loud.stream, low: low, high: high}
			r.run(t, excesses[i])
		})
	}
	calm.awaitGroups(t, calm.leastGroups()+2)
	calm.expectComplete(t)
	for _, a := range s.shortages(t) {
		if a.Scope == calm.scope {
			t.Errorf("the calm account has had to give way: %+v", a)
		}
	}
}

// round is one excess on a running server.
type round struct {
	random    *rand.Rand
	greedy    *account // has nothing yet; an excess that uses the loud stream replaces it by that stream's account
	calm      *show
	loud      *stream // is live and recorded, at 8 Mbit/s
	low, high clip

	mu   sync.Mutex
	told map[string]int // how often the greedy account has heard each explanation
}

// between returns a random number from least to most.
func (r *round) between(least, most int) int { return least + r.random.IntN(most-least+1) }

// hear records what the greedy account was told.
func (r *round) hear(explanation any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.told == nil {
		r.told = make(map[string]int)
	}
	r.told[fmt.Sprint(explanation)]++
}

// heard returns nil if an explanation has contained a text.
func (r *round) heard(text string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for explanation := range r.told {
		if strings.Contains(explanation, text) {
			return nil
		}
	}
	return fmt.Errorf("it was told %.2000s", fmt.Sprint(r.told))
}

func (r *round) run(t *testing.T, e excess) {
	s := r.calm.server
	before := s.metric(t, e.part, e.counter)
	e.start(t, r)
	testproc.EventuallyWithin(t, refusalTimeout, fmt.Sprintf("the account is told %q", e.told), func() error { return r.heard(e.told) })
	if e.part == "transcode" { // other loads take all of the CPU, which ffmpeg yields to them
		r.calm.expectThumbnail(t)
	}
	r.expectRoomForNewcomers(t)
	if after := s.metric(t, e.part, e.counter); after <= before {
		t.Errorf("%s stays at %v", e.counter, after)
	}
	if e.role == "" {
		return
	}
	testproc.EventuallyWithin(t, time.Minute, "an alert names the account", func() error {
		all := s.shortages(t)
		if !slices.ContainsFunc(all, func(a fleet.Alert) bool {
			return string(a.Role) == e.role && a.Resource == e.resource && a.Scope == r.greedy.scope
		}) {
			return fmt.Errorf("none is about %s of the %s and %s: %+v", e.resource, e.role, r.greedy.scope, all)
		}
		return nil
	})
}

// expectRoomForNewcomers has the calm account use everything anew while the load lasts: the API, an encoder, a MoQ viewer, an
// HLS viewer and a clip. Only the MoQ viewer may have to come back, because the load shares the relay's CPUs.
func (r *round) expectRoomForNewcomers(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout)
	defer cancel()
	calm := *r.calm.account
	calm.api = calm.server.api(calm.api.Key) // with a connection of its own
	second := calm.addStream(t, fmt.Sprint("second-", r.random.Uint32()))
	if err := second.dialRTMP(t, second.Key); err != nil {
		t.Errorf("a new encoder: %v", err)
	}

	_, b := r.calm.find(t, r.calm.Namespace)
	for _, err := range client.Frames(ctx, b, moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: time.Minute}) {
		must(t, err)
		break
	}

	player := &http.Client{Transport: new(http.Transport)}
	defer player.CloseIdleConnections()
	for _, address := range []string{r.calm.playlistURL(), r.calm.clipURL(t, 2)} {
		_, err := getOK(ctx, player, address)
		must(t, err)
	}
}

// clipURL returns the address of the first seconds of the stream's recording.
func (s *stream) clipURL(t *testing.T, seconds int) (address string) {
	t.Helper()
	testproc.Eventually(t, "the API lists the recording", func() error {
		all, err := s.api.Recordings(t.Context(), "", s.ID)
		must(t, err)
		if len(all) == 0 {
			return testproc.ErrNotYet
		}
		c, _, err := s.api.Clip(t.Context(), all[0].ID, controlapi.Fields{"from": "0", "to": fmt.Sprint(seconds)})
		must(t, err)
		address = c.URL
		return nil
	})
	return address
}
