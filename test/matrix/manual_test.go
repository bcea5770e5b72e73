//go:build e2e

package matrix

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// limits are the cells that cannot meet all demands. They still run, and have to meet the others.
var limits = []struct {
	event, output, reason string
	relax                 func(*demands)
}{
	{
		"audio starts", liveHLS, "a player that joined earlier gets no audio until it reloads `index.m3u8`, because HLS cannot add a rendition",
		func(d *demands) { d.audioBy = showTime },
	},
	{
		"audio starts", restream, "audio that was not announced needs a new connection, so it begins with the next key frame",
		func(d *demands) { d.audioBy = eventTime + keyInterval },
	},
	{
		"long groups", liveHLS, "the playlist appears only after 10 s, when the target duration is known, unless you set `hls.target`",
		func(d *demands) {
			if d.screen { // a player joins at the live edge
				d.joinBy = 14 * time.Second
			}
		},
	},
	{"video pauses", liveHLS, "B-frames from just before a pause are shown at its end, and frames that are held back for over 3 s are left out with a warning", relaxPauses},
	{"video pauses", recordedHLS, "the same", relaxPauses},
	{
		"video pauses", live, "`<moq-player>` cannot tell frames that were held back from a slow network: it may buffer for as long, and then skips ahead",
		func(d *demands) {
			if d.screen {
				d.skip = 4 * time.Second
			}
		},
	},
}

func relaxPauses(d *demands) { d.deferred, d.loss = true, lookahead*frameTime }

// refusals are the cells that cannot work with a reader.
var refusals = []struct{ event, output, reader, reason string }{
	{"video pauses", recordedHLS, "GStreamer", "GStreamer 1.22 stops at a gap: it expects a colon after `EXT-X-GAP`, so it misses the tag and requests the segment"},
}

func TestManual(t *testing.T) {
	page := testtool.Root("docs/reference/sources-and-outputs.md")
	var table strings.Builder
	table.WriteString("| event | what happens | video lost, at most | the warning contains |\n|---|---|---|---|\n")
	for _, e := range events {
		loss, warning := "none", ""
		if e.loss > 0 {
			loss = fmt.Sprint(e.loss.Seconds(), " s")
		}
		if e.liveLoss > 0 {
			loss += fmt.Sprintf("; live and restream: %v s at each switch", e.liveLoss.Seconds())
		}
		if e.warning != "" {
			warning = "`" + e.warning + "`"
		}
		fmt.Fprintf(&table, "| %s | %s | %s | %s |\n", e.name, e.what, loss, warning)
	}
	golden.Table(t, page, "events", table.String())

	table.Reset()
	table.WriteString("| event | output | limit |\n|---|---|---|\n")
	for _, l := range limits {
		fmt.Fprintf(&table, "| %s | %s | %s |\n", l.event, l.output, l.reason)
	}
	for _, r := range refusals {
		fmt.Fprintf(&table, "| %s | %s | %s |\n", r.event, r.output, r.reason)
	}
	golden.Table(t, page, "limits", table.String())
}
