//go:build interop && long

package shaka

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestShakaRewinds: through two relays, Shaka Player seeks by a replay's media timeline to a time before it joined, and back to live.
//
// Shaka 5.3.8 stalls if one of its own seeks lands outside its segment index: the parser subscribes again and replaces the
// index (onSeeking_), but the streaming engine keeps reading the old one. The test avoids the three known ways there:
//   - The initial seek misses the index on a busy machine, so the test runs alone.
//   - A jump over a gap misses it by a rounding error, which gapPadding prevents.
//   - A jump to the newest key frame misses it, because the index has decode times. That matters only if the rewound
//     subscription has caught up with live, so the recording is longer than the 30 s that a relay sends ahead.
func TestShakaRewinds(t *testing.T) {
	origin, edge := testmedia.StartRecorded(t)
	name := testproc.Unique("shaka") + ".hang"
	testmedia.Publish(t, origin, name, testmedia.LoopedSource(t)("-f", "mpegts", "-"))
	path := testmedia.AwaitReplay(t, edge, name)
	testproc.Run(t, "fifty seconds", edge.Ours(t, "subscribe", "--name", name, "--track", "video", "--json", "--count", "1500"))
	p := testbrowser.Shared(t).Open(t, "shaka", map[string]string{"url": edge.URL("https"), "http": edge.URL("http"), "name": path, "version": "auto"})
	defer logStateOnFailure(t, p)
	for _, step := range []struct{ do, until string }{
		{"player.configure('streaming.gapPadding', 0.01)", "(window.joined = player.seekRange().start)"},
		// Shaka 5.3.8 begins its seek range at the first segment that it has received (getSafeSeekRangeStart), whatever the timeline says.
		// It passes the range to the element on a timer, and the element clamps a seek to the range that it has.
		{"player.getManifest().presentationTimeline.notifyMinSegmentStartTime(0)", "video.seekable.length > 0 && video.seekable.start(0) < joined - 12"},
		{"window.from = video.currentTime = player.seekRange().start + 3", "video.currentTime > from + 2 && video.currentTime < joined"},
		{"window.from = video.currentTime = player.seekRange().end", "video.currentTime > from + 2 && video.currentTime > player.seekRange().end - 5"},
	} {
		p.Wait(t, "Boolean(window.player)", nil)
		p.Evaluate(t, step.do+", window.shown = window.frames()", nil)
		// A jump over a gap advances currentTime even in a stalled player, so each step also has to show frames.
		p.Wait(t, "Boolean(window.failure) || window.frames() >= shown + 30 && "+step.until, nil)
		var state map[string]any
		p.Evaluate(t, "({ ...window.state(), range: player.seekRange(), frames: window.frames() })", &state)
		if t.Log(state); state["failure"] != nil {
			t.FailNow()
		}
	}
}
