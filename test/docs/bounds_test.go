package docs

import (
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/token"
)

// The bounds that no setting changes are those of the code.
func TestBounds(t *testing.T) {
	inManual(t)
	table := "| of | at most | beyond it |\n|---|---|---|\n"
	for _, row := range [][3]string{
		{"path of a broadcast, from the root of the relay", fmt.Sprintf("%d bytes, %d segments", wire.MaxPath, wire.MaxSegments), "that broadcast is refused, and the session continues"},
		{"the same with the name of a track, over MoQ Transport", fmt.Sprintf("%d bytes", moqt.MaxFullName), "clients that speak it are not told of the broadcast"},
		{"name of a track", fmt.Sprintf("%d bytes", lite.MaxTrackName), "the request is refused"},
		{"group, with the headers of its frames", fmt.Sprintf("%d MiB, %d frames", moq.MaxGroup>>20, moq.MaxFrames), "it is dropped"},
		{"keys in a set", fmt.Sprint(token.MaxKeys), "tokens of further keys are refused as `token-key`"},
		{"patterns of a token, in each direction", fmt.Sprint(token.MaxPatterns), "the token is refused"},
	} {
		table += fmt.Sprintf("| %s | %s | %s |\n", row[0], row[1], row[2])
	}
	golden.Table(t, "reference/configuration.md", "bounds", table)
}
