//go:build e2e

package e2e

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestPlayerWithBroadcastersStreams plays video that has recovery points but no IDR picture, with surround sound that is
// only in the centre, and with MP3.
func TestPlayerWithBroadcastersStreams(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	const openGOP = "-s 128x96 -c:v libx264 -preset veryfast -x264-params open-gop=1:keyint=12:scenecut=0 -bsf:v filter_units=remove_types=5"
	for title, options := range map[string]string{
		"AAC 5.1":  openGOP + " -af pan=5.1(side)|FC=c0 -c:a aac",
		"Opus 5.1": "-c:v copy -af pan=5.1|FC=c0 -c:a libopus",
		"MP3":      "-c:v copy -c:a libmp3lame",
	} {
		t.Run(title, func(t *testing.T) {
			name := testproc.Unique("studio") + ".hang"
			testmedia.Publish(t, r, name, loopClip(t, options))
			seeAndHear(t, b, r, name)
		})
	}
}
