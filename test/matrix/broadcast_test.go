//go:build e2e

package matrix

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// broadcast is an event on a way in. All outputs read it.
type broadcast struct {
	way   way
	event event
	name  string
	takes []take
	// stored is a folder with its recording, which the archive begins with; "" = none.
	stored string
	// transcoded: a worker makes a rendition of it, and AAC of other audio.
	transcoded bool
	// busyMachine: the worker may be short of CPU. It has to count what it then leaves out.
	busyMachine bool

	site           *site
	ingest, status string     // its address, and the URL of its list of encoders
	cameras        [2]*camera // by encoder
	platform       *platform

	begin         sync.Once
	zero          time.Time     // when the show began; set when begunc is closed
	begunc, sentc chan struct{} // closed with the first packet, and after the last

	mu   sync.Mutex    // guards the rest
	lag  time.Duration // the most by which a packet was late
	logs []byte        // of its own programs
}

func newBroadcast(t *testing.T, w way, e event) *broadcast {
	return &broadcast{
		way: w, event: e, name: w.name + "-" + strings.ReplaceAll(e.name, " ", "-") + ".hang", takes: e.script(studio{t, w.webRTC, e.audio}),
		begunc: make(chan struct{}), sentc: make(chan struct{}),
	}
}

// send sends each take at its time. The timestamps of each begin at 1 s.
func (b *broadcast) send(t *testing.T) {
	defer close(b.sentc)
	run, wait := testproc.SideBySide(t, len(b.takes))
	defer wait()
	var busy [2]sync.Mutex // an encoder has one connection at a time
	for i, k := range b.takes {
		if i > 0 {
			b.reach(t, k[0].due)
		}
		run(fmt.Sprint("take ", i), func(t *testing.T) {
			busy[k.encoder()].Lock()
			defer busy[k.encoder()].Unlock()
			b.way.send(t, b, k.shift(func(packet) time.Duration { return time.Second - k[0].due }))
			testproc.Eventually(t, "the ingest notices the end", func() error {
				if _, connected := b.received(t, k.encoder()); connected {
					return testproc.ErrNotYet
				}
				return nil
			})
		})
	}
}

// received returns how many bytes of media the ingest has from the connection of an encoder.
func (b *broadcast) received(t *testing.T, encoder int) (size int, connected bool) {
	if b.status == "" {
		return 0, false
	}
	var all []struct{ Cost, Bytes int }
	_, body := get(t.Context(), b.status)
	must(t, json.Unmarshal(body, &all))
	for _, e := range all {
		if fmt.Sprint(e.Cost) == costs[encoder] {
			return e.Bytes, true
		}
	}
	return 0, false
}

// reach waits for a time of the show.
func (b *broadcast) reach(t *testing.T, at time.Duration) {
	await(t, "the show begins", b.begunc)
	time.Sleep(time.Until(b.zero.Add(at)))
}

// burstTime is how much is sent at once. Waking the programs costs more than the media does.
const burstTime = 200 * time.Millisecond

// pace writes each packet when it is due.
func (b *broadcast) pace(t *testing.T, k take, write func(packet) error) {
	b.begin.Do(func() {
		b.zero = time.Now()
		close(b.begunc)
	})
	for _, p := range k {
		due := b.zero.Add(p.due.Truncate(burstTime))
		time.Sleep(time.Until(due))
		must(t, write(p))
		b.mu.Lock()
		b.lag = max(b.lag, time.Since(due))
		b.mu.Unlock()
	}
}

func (b *broadcast) addLog(text []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.logs = append(append(b.logs, text...), '\n')
}

// report returns how far the senders were off their time, and all that was logged about the broadcast.
func (b *broadcast) report(t *testing.T) (lag time.Duration, log string) {
	await(t, "the show ends", b.sentc)
	log = b.site.log(t, b.name)
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lag + burstTime, log + string(b.logs)
}

// awaitRecording waits until all runs have ended.
func (b *broadcast) awaitRecording(t *testing.T) {
	await(t, "the show ends", b.sentc)
	testproc.Eventually(t, "the recording ends", func() error {
		_, list := get(t.Context(), "http://"+b.site.archive+"/recordings/"+b.name)
		if !bytes.Contains(list, []byte(`"live":false`)) || bytes.Contains(list, []byte(`"live":true`)) {
			return fmt.Errorf("the archive lists %s", list)
		}
		return nil
	})
}

func await(t *testing.T, what string, c <-chan struct{}) {
	t.Helper()
	select {
	case <-c:
	case <-time.After(testproc.Timeout):
		t.Fatalf("%s: not within %v", what, testproc.Timeout)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// restarts reports whether the broadcast ends in the middle of the show, and begins again as a new run.
func (b *broadcast) restarts() bool {
	return b.way.endsRun && len(b.takes) > 1 && b.takes[1].encoder() == primary
}
