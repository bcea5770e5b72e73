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

// TestPlayerJoinsWithoutIDRPicture joins H.264 whose only IDR picture is gone. WebCodecs plays each kind. Chromium's video
// element does not, and the player must not claim to be live without a picture.
func TestPlayerJoinsWithoutIDRPicture(t *testing.T) {
	t.Parallel()
	b, r := testbrowser.Shared(t), testrelay.Start(t, testrelay.Config{})
	for title, stream := range map[string]struct{ params, removed string }{
		"leading pictures":   {"open-gop=1:keyint=12:bframes=3:b-adapt=0", "5"},
		"intra refresh":      {"intra-refresh=1:keyint=12:bframes=0", "5"},
		"no recovery points": {"open-gop=1:keyint=12:bframes=3:b-adapt=0", "5|6"},
	} {
		t.Run(title, func(t *testing.T) {
			name := testproc.Unique("studio") + ".hang"
			testmedia.Publish(t, r, name, loopClip(t, "-an -s 128x96 -c:v libx264 -preset veryfast -x264-params scenecut=0:"+stream.params+
				" -bsf:v filter_units=remove_types="+stream.removed))
			source := map[string]any{"src": r.URL("https") + name, "certificate": r.Fingerprint, "muted": true}
			t.Run("WebCodecs", func(t *testing.T) {
				p := strictPage(t, b, r, "MediaSource")
				addPlayer(t, p, source)
				p.Become(t, player+`.stats.frames > 30 && `+player+`.state === "live"`)
			})
			t.Run("MSE", func(t *testing.T) {
				p := strictPage(t, b, r, "VideoDecoder")
				addPlayer(t, p, source)
				p.Become(t, player+`.stats.frames > 30 || `+player+`.state === "unsupported"`)
			})
		})
	}
}
