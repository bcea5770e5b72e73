package benchcmd

import (
	"context"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
)

// writerFunc calls itself for each write.
type writerFunc func(p []byte)

func (f writerFunc) Write(p []byte) (int, error) {
	f(p)
	return len(p), nil
}

// TestOpenPathSaysWhatItIs: an option that was left out or mistyped shows before anybody measures with it.
func TestOpenPathSaysWhatItIs(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var said strings.Builder
	args := strings.Fields("--open --rows 1/2 --rtts 80ms --bottleneck 5 moqt://127.0.0.1:1/")
	err := benchPath(ctx, args, cli.Streams{Out: writerFunc(func([]byte) { stop() }), Err: &said})
	if want := "a round trip of 80ms (--rtts), 2 % loss (--rows) and 5 Mbit/s (--bottleneck)"; !strings.Contains(said.String(), want) {
		t.Errorf("it says %q and ends with %v, want %q", &said, err, want)
	}
}
