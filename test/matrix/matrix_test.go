//go:build e2e

// Package matrix sends one show through each way in, with each event, to each output, and has one judge compare what comes out
// with what was sent. docs/reference/sources-and-outputs.md states what it demands.
package matrix

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func TestMain(m *testing.M) { testproc.Main(m) }

// TestMatrix has a round for each way in. The first has every way in, event and output; all together have every combination.
// To run one broadcast: make long PKG=./test/matrix RUN=TestMatrix//SRT-takeover.
func TestMatrix(t *testing.T) {
	for n := range ways {
		t.Run(fmt.Sprint("round ", n), func(t *testing.T) {
			if n > 0 {
				testtool.LongOnly(t)
			}
			play(t, round(t, n), ffmpegReaders)
		})
	}
}

// round pairs each event with a way in, and adds a publisher that leaves out group numbers.
func round(t *testing.T, n int) (all []*broadcast) {
	for i, e := range events {
		all = append(all, newBroadcast(t, ways[(i+n+1)%len(ways)], e))
	}
	return append(all, newBroadcast(t, sparseWay(n), eventNamed(sparseEvents[n/2%len(sparseEvents)])))
}

// play runs broadcasts side by side on one set of programs.
func play(t *testing.T, all []*broadcast, readers []reader) {
	startSite(t, all, readers...)
	run, wait := testproc.SideBySide(t, len(all))
	defer wait()
	for _, b := range all {
		run(strings.TrimSuffix(path.Base(b.name), ".hang"), func(t *testing.T) {
			run, wait := testproc.SideBySide(t, len(readers)+3)
			run("send", b.send)
			if b.way.marks {
				run("live events", b.checkLiveMarks)
			}
			if b.way.sparse {
				run("unused numbers", b.checkNumbers)
			}
			for _, r := range readers {
				run(r.output+" in "+r.name, func(t *testing.T) { b.check(t, r) })
			}
			if wait(); t.Failed() {
				lag, log := b.report(t)
				t.Logf("the senders were up to %v late; log:\n%s", lag, log)
			}
		})
	}
}

// check is one cell.
func (b *broadcast) check(t *testing.T, r reader) {
	for _, refused := range refusals {
		if refused.event == b.event.name && refused.output == r.output && refused.reader == r.name {
			testtool.NotApplicable(t, refused.reason)
		}
	}
	got := r.read(t, b)
	d := demands{takes: b.takes, loss: b.event.loss, warning: b.event.warning, screen: r.screen, unreported: b.way.rtp}
	d.deferred = b.event.pauses && b.way.rtp && !b.way.webRTC
	d.lag, d.log = b.report(t)
	if r.output == live || r.output == restream {
		d.liveLoss = b.event.liveLoss
	}
	if r.output == live || r.output == restream || r.output == liveHLS {
		d.joinBy = eventTime
	}
	for _, l := range limits {
		if l.event == b.event.name && l.output == r.output {
			t.Log("limited:", l.reason)
			l.relax(&d)
		}
	}
	if b.transcoded {
		b.relaxForTranscoding(t, &d, r.output)
	}
	d.expect(t, got)
	if b.way.marks && r.name == "ffmpeg" && (r.output == rewind || r.output == liveHLS || r.output == recordedHLS) {
		expectMarks(t, got)
	}
}

func (d demands) expect(t *testing.T, got []playback) {
	t.Helper()
	if f := d.judge(got); f != nil {
		t.Errorf("%d faults in %v; the last:\n%s", len(f), got, strings.Join(f[max(len(f)-5, 0):], "\n"))
	}
}
