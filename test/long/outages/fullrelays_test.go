//go:build e2e && long

package outages

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestFullRelays has two viewers wait for ten minutes before relays that take nobody new: a
// page with the chooser, and a program that only makes the API's calls. Both keep their
// seats, of which there are no more, and play once a relay has room.
func TestFullRelays(t *testing.T) {
	t.Parallel()
	const length = 10 * time.Minute
	b, f := testbrowser.Shared(t), testfleet.New(t, testfleet.Options{Edges: 2})
	stream := f.StartWithStream(t, map[string]any{"public": true, "seats": 2})
	stream.PublishFilm()
	cordon := func(on bool) {
		for _, edge := range f.Edges {
			edge.Cordon(t, on)
		}
	}
	cordon(true)
	began := time.Now()
	p := b.OpenURL(t, "full", stream.ServePage())
	p.Says(t, "The stream is full, trying again in 2 s")
	plain := plainViewer{f: f, stream: stream.ID}
	if err := plain.try(t); err == nil {
		t.Fatal("a full relay takes a viewer")
	}

	refusals := 1
	for tick := time.Tick(10 * time.Second); time.Since(began) < length; refusals++ {
		<-tick
		if err := plain.try(t); err == nil {
			t.Fatalf("a full relay takes a viewer after %v", time.Since(began))
		}
		testproc.EventuallyWithin(t, time.Second, "the page waits", func() error { return p.Status("The stream is full, trying again in ") })
		if status, answer := f.Try(t, "POST", "/v1/play/"+stream.ID+"/admit", ""); status != http.StatusAccepted {
			t.Fatalf("somebody else gets a seat after %v: %d %s", time.Since(began), status, answer)
		}
	}
	p.Screenshot(t, "full-for-long")

	cordon(false)
	began = time.Now()
	testproc.Eventually(t, "the plain viewer plays", func() error { return plain.try(t) })
	t.Logf("refused %d times, renewed its token %d times, plays after %v", refusals, plain.renewed, time.Since(began))
	p.Says(t, "Live from ")
	t.Logf("the page plays after %v at most", time.Since(began))
}

// plainViewer asks the API for a seat once, and relays for pictures until one has them. It
// renews its token when that is about to expire.
type plainViewer struct {
	f       *testfleet.Fleet
	stream  string
	seat    descriptor
	renewed int
}

// descriptor is what the API answers to whom it seats.
type descriptor struct {
	Broadcast, Token string
	Relays           []testfleet.SeatRelay
	Expires          int64  `json:"expires_at"`
	Certificates     string `json:"relay_cert_sha256"`
}

// try asks each relay once.
func (v *plainViewer) try(t *testing.T) (err error) {
	t.Helper()
	path, key := "/v1/play/"+v.stream+"/admit", ""
	if v.seat.Token != "" {
		path, key = "/v1/tokens/refresh", v.seat.Token
	}
	if left := time.Until(time.Unix(v.seat.Expires, 0)); left < time.Minute {
		status, answer := v.f.Try(t, "POST", path, key)
		if status != http.StatusOK {
			t.Fatalf("%s, %v before the token expires: %d %s", path, left, status, answer)
		}
		if err := json.Unmarshal(answer, &v.seat); err != nil {
			t.Fatal(err)
		}
		if key != "" {
			v.renewed++
		}
	}
	for _, r := range v.seat.Relays {
		cmd := exec.Command(testproc.Program(t, "moqmesh"), "subscribe", r.URL, "--name", v.seat.Broadcast, "--track", "video", "--once", "--count", "5",
			"--timeout", "5s", "--tls-fingerprint", v.seat.Certificates)
		cmd.Env = append(os.Environ(), "MOQ_JWT="+v.seat.Token)
		out, one := cmd.CombinedOutput()
		if one == nil {
			return nil
		}
		err = errors.Join(err, fmt.Errorf("%s: %w: %s", r.ID, one, out))
	}
	return err
}
