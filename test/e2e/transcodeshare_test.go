//go:build e2e

package e2e

import (
	"crypto/tls"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// One account fills the cheap worker. The second account goes to the expensive one, and only the third causes an eviction.
//
// It is not parallel: its ffmpeg processes would starve the browsers of other tests.
func TestTranscodersShareSlots(t *testing.T) {
	m := testrelay.NewMesh(t, map[string]testrelay.Plan{"only": {}})
	m["only"].Insiders = append(m["only"].Insiders, "127.0.0.1")
	m.Start(t)
	relay := m["only"].Relay
	cheap := testmedia.StartTranscoder(t, relay, "--ladder", "54p:20k", "--limits-broadcasts", "2")
	expensive := testmedia.StartTranscoder(t, relay, "--ladder", "54p:20k", "--limits-broadcasts", "1", "--cost", "100000000")
	await := func(w testmedia.Transcoder, series string, want int) {
		t.Helper()
		testproc.Eventually(t, series, func() error {
			if got := w.Figure(series); got != want {
				return fmt.Errorf("it is %d, want %d", got, want)
			}
			return nil
		})
	}
	// watch returns a function that waits for further frames of a broadcast's rendition.
	watch := func(name string) (plays func()) {
		var frames atomic.Int64
		testmedia.FollowVideo(t, relay, transcoded.Path(name), func(string, client.Frame) { frames.Add(1) })
		plays = func() {
			t.Helper()
			want := frames.Load() + 10
			testproc.Eventually(t, "frames of "+name, func() error {
				if frames.Load() < want {
					return testproc.ErrNotYet
				}
				return nil
			})
		}
		plays()
		return plays
	}
	for _, name := range []string{"a/1", "a/2", "b/1", "c/1"} {
		testmedia.Publish(t, relay, name, testmedia.Encoder(t, "600", "-f", "mpegts", "-"))
	}
	await(cheap, "offers", 4)
	await(expensive, "offers", 4)
	oldest := watch("a/1")
	watch("a/2")
	await(cheap, "broadcasts", 2)
	await(cheap, "offers", 4) // those for the other accounts are back, at the higher price

	second := watch("b/1")
	await(expensive, "broadcasts", 1)
	await(cheap, "evictions_total", 0)

	var versions atomic.Int64
	var ended atomic.Pointer[error]
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	reading.Go(func() {
		options := &client.Options{TLS: transport.Pinned(new(tls.Config), relay.Fingerprint)}
		for _, err := range client.Subscribe(t.Context(), relay.URL("moqt"), transcoded.Path("a/2"), catalog.HangTrack, options) {
			versions.Add(1)
			if err != nil {
				ended.Store(&err)
			}
		}
	})
	testproc.Eventually(t, "the catalog of a/2", func() error {
		if versions.Load() == 0 {
			return testproc.ErrNotYet
		}
		return nil
	})
	watch("c/1")
	await(cheap, "evictions_total", 1)
	await(cheap, "encoders", 2)
	cheap.AwaitLog(t, "broadcast evicted")
	oldest()
	second()
	testproc.Eventually(t, "the reason at the evicted viewer", func() error {
		if err := ended.Load(); err == nil {
			return testproc.ErrNotYet
		} else if !errors.Is(*err, moq.ErrEvicted) {
			return *err
		}
		return nil
	})
}

// A transcoder whose share of the memory has no room for an encoder starts none, and the operator learns who did without.
func TestTranscoderWithoutMemoryRaisesAnAlert(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{})
	f.Transcoder.Set(testfleet.Settings{"broadcasts": "**", "ladder": "54p:20k"})
	f.StartAll(t)
	transcoder := f.Transcoder.Command(t)
	transcoder.Env = append(transcoder.Environ(), fmt.Sprintf("%s=%d", proc.ShareVariable, 48<<20))
	f.Transcoder.StartCommand(t, transcoder)

	stream := f.OpenStream(t)
	var to struct{ Broadcast, Token string }
	f.Must(t, "POST", "/v1/tokens/publisher", f.Account, map[string]any{"stream": stream}, &to)
	relay := "http://" + f.Origin.Addr + "/" // trusts the certificate that the relay has made
	publisher := f.ClientCommand(to.Token, "publish", relay+f.Scope, "--name", to.Broadcast, "--media")
	testmedia.PipeInto(t, publisher, testmedia.Encoder(t, "600", "-f", "mpegts", "-"))
	member, err := f.Folder.Read(state.ClusterToken)
	if err != nil {
		t.Fatal(err)
	}
	renditions := transcoded.Path(f.Scope + "/" + to.Broadcast)
	testproc.Start(t, "viewer", f.ClientCommand(member, "subscribe", relay, "--name", renditions, "--track", catalog.HangTrack))

	f.Transcoder.AwaitLog(t, "rendition left out")
	f.AwaitAlert(t, apitypes.ShortageBegan)
}
