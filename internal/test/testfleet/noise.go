package testfleet

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Noise is a broadcast of random frames, which a reader can compute again.
type Noise struct {
	*client.Publisher
	groups int // the number of groups sent so far, on each track
	tracks map[string]*moq.TrackWriter
}

// noiseTracks are two tracks of the catalog, and one that the archive has to be told of, by the frames in each group.
var noiseTracks = map[string]int{"video": 5, "audio": 3, "chat": 1}

func noiseFrame(track string, group, i int) moq.Frame {
	var seed [32]byte
	copy(seed[:], fmt.Sprint(track, group, i))
	payload := make([]byte, (group*7919+i*104729)%5000)
	_, _ = rand.NewChaCha8(seed).Read(payload)
	return moq.Frame{Timestamp: uint64(group*9000 + i*1500), Payload: payload}
}

// PublishNoise announces the broadcast "cam" at relays of a fleet without an API.
func PublishNoise(t *testing.T, relays ...*Relay) *Noise {
	n := &Noise{tracks: make(map[string]*moq.TrackWriter)}
	opts := &client.Options{Prepare: func(b *moq.Broadcast) error {
		catalog, err := b.Create("catalog.json", moq.TrackInfo{})
		for name := range noiseTracks {
			if err == nil {
				n.tracks[name], err = b.Create(name, moq.TrackInfo{MaxAge: 30 * time.Minute, Timescale: 90000})
			}
		}
		n.tracks["catalog.json"] = catalog
		if err != nil {
			return err
		}
		return catalog.WriteGroup(0, moq.Frame{Payload: []byte(`{"video":{"renditions":{"video":{}}},"audio":{"renditions":{"audio":{}}}}`)})
	}}
	for _, relay := range relays[1:] {
		opts.Relays = append(opts.Relays, relay.URL("/"))
	}
	var err error
	n.Publisher, err = client.Publish(t.Context(), relays[0].URL("/"), "cam", opts)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// During sends a group on each track every 100 ms while do runs, and at least one.
func (n *Noise) During(t *testing.T, do func()) {
	var sending sync.WaitGroup
	defer sending.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	sending.Go(func() {
		for tick, more := time.Tick(100*time.Millisecond), true; more; more = ctx.Err() == nil {
			for name, count := range noiseTracks {
				var frames []moq.Frame
				for i := range count {
					frames = append(frames, noiseFrame(name, n.groups, i))
				}
				if err := n.tracks[name].WriteGroup(uint64(n.groups), frames...); err != nil {
					t.Error(err)
				}
			}
			n.groups++
			<-tick
		}
	})
	do()
}

// End ends the broadcast, and returns its recording once the archive has ended that.
func (n *Noise) End(t *testing.T, archive *Part) apitypes.Recording {
	t.Helper()
	for _, track := range []string{`"name":"chat"`, `"kind":"audio"`, `"kind":"video"`} { // groups can be fetched only while the publisher is there
		Await(t, archive.URL("/recordings"), fmt.Sprintf(`%s,"groups":%d,`, track, n.groups))
	}
	for _, w := range n.tracks {
		w.Finish()
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	var list apitypes.Recordings
	if body := Await(t, archive.URL("/recordings"), `"live":false`); json.Unmarshal([]byte(body), &list) != nil || len(list.Recordings) != 1 {
		t.Fatalf("want one recording: %s", body)
	}
	return list.Recordings[0]
}

// ExpectReplay fetches every group at a relay, and compares it with what was sent.
func (n *Noise) ExpectReplay(t *testing.T, relay *Relay, path string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout+time.Duration(n.groups)*time.Second/4)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	running.Go(func() {
		_ = client.Run(ctx, relay.URL("/"), client.Config{Origin: origin, Role: lite.RoleSubscriber, Expect: []string{path}}, nil)
	})
	b, suffix, err := client.Find(ctx, origin, path)
	must(t, err)
	for name, count := range noiseTracks {
		track, err := b.Hold(moq.TrackKey{Suffix: suffix, Name: name})
		must(t, err)
		if info, err := track.Info(ctx); err != nil || info.Timescale != 90000 {
			t.Fatalf("%s: %+v, %v", name, info, err)
		}
		for group := range n.groups {
			fetched, err := track.Fetch(ctx, uint64(group), 0, 0)
			must(t, err)
			for i := range count + 1 {
				got, ok, err := fetched.ReadFrame(ctx)
				if want := noiseFrame(name, group, i); err != nil || ok != (i < count) || ok && (got.Timestamp != want.Timestamp || !bytes.Equal(got.Payload, want.Payload)) {
					t.Fatalf("%s, group %d of %d, frame %d: %d bytes at %d, %v, %v", name, group, n.groups, i, len(got.Payload), got.Timestamp, ok, err)
				}
			}
			fetched.Close()
		}
		track.Drop()
	}
}

// AwaitGroups waits until the archive lists a number of groups more than now.
func (f *Fleet) AwaitGroups(t *testing.T, more int) {
	t.Helper()
	target := -1
	testproc.Eventually(t, "the archive records", func() error {
		var list apitypes.Recordings
		body, err := Get(f.Archive.URL("/recordings"))
		if err != nil || json.Unmarshal([]byte(body), &list) != nil || len(list.Recordings) == 0 {
			return errors.Join(err, testproc.ErrNotYet)
		}
		tracks := list.Recordings[0].Tracks
		groups := tracks[len(tracks)-1].Groups
		if target < 0 {
			target = groups + more
		}
		if groups < target {
			return errors.New(body)
		}
		return nil
	})
}

// RecordNoise has the archive record every broadcast, with all tracks of a [Noise].
func (f *Fleet) RecordNoise() {
	f.Archive.Set(Settings{"record.broadcasts": "**", "record.tracks": "chat"})
}
