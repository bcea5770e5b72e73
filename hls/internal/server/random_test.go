package server

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestRandomEvents has publishers, relays, servers, workers and the archive come and go. After each event, the
// invariants of all streams and recordings hold, each server has the files that it lists, and a URL has one content.
// A server has each part for three target durations after it has listed it, whatever has happened since.
// While the archive stays, each server also has the segments of the publishers that any other lists.
func TestRandomEvents(t *testing.T) {
	for seed := range testtool.Rounds(1, 6, 300) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			runShow(t, seed, path{})
		})
	}
}

// TestRandomEventsWithUnusedNumbers has the schedules in which the archive stays. Only foreign publishers leave out numbers, and
// their index comes from the archive.
func TestRandomEventsWithUnusedNumbers(t *testing.T) {
	testtool.Slow(t)
	for round := range testtool.Rounds(1, 2, 8) {
		seed := 2 + 2*round
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			runShow(t, seed, path{catalog: foreign, numbers: testnumbers.SparseOf(round)})
		})
	}
}

func runShow(t *testing.T, seed int, p path) {
	simulate(t, func(w *world) {
		x := newShow(w, rand.New(rand.NewPCG(uint64(seed), 7)), seed%2 == 0, p)
		defer x.close()
		for time.Since(x.began) < showLength-10*time.Second && !t.Failed() {
			time.Sleep(ms(1000 + 50*x.random.IntN(50)))
			x.step()
			x.check()
		}
	})
}

const showLength = 45 * time.Second

// show is a broadcast with two encoders, and the servers at two relays.
type show struct {
	*world
	random  *rand.Rand
	began   time.Time
	steady  bool // the archive never stops
	path    path // from the encoders to all relays
	folder  string
	archive func() // stops it; nil = it is down

	encoders []*encoder
	current  *encoder
	off      func() // takes the current encoder from the archive's relay
	worker   *worker
	edges    []*edge
	servers  []*Service
	bodies   sync.Map // by URL
	parts    sync.Map // when each listedPart was last listed
}

type listedPart struct {
	server *Service
	url    string
}

// partAvailability is three target durations (RFC 8216bis, section 6.2.2).
const partAvailability = 6 * time.Second

func newShow(w *world, random *rand.Rand, steady bool, p path) *show {
	x := &show{world: w, random: random, began: time.Now(), steady: steady, path: p, folder: w.TempDir()}
	x.archive = w.archive(x.folder)
	x.encoders = []*encoder{w.marked('a'), w.marked('b')}
	x.current = x.encoders[0]
	x.off = x.current.air(p)
	for _, e := range x.encoders {
		e.playAndClose(showLength)
	}
	for range 2 {
		g := w.edge()
		g.path = p
		g.switchTo(x.current)
		x.edges, x.servers = append(x.edges, g), append(x.servers, g.server())
	}
	time.Sleep(ms(3025)) // events fall between frames
	x.check()
	return x
}

func (x *show) close() {
	if x.archive != nil {
		x.archive()
	}
}

func (x *show) step() {
	i := x.random.IntN(len(x.edges))
	switch event := x.random.IntN(8); {
	case event < 3:
		x.takeOver(i)
	case event == 3:
		x.note("relay %d loses the broadcast for a while", i)
		x.edges[i].off()
		time.Sleep(ms(50 * x.random.IntN(60)))
		x.check(i)
		x.edges[i].switchTo(x.current)
	case event == 4:
		x.note("server %d restarts", i)
		x.servers[i].Drain()
		x.servers[i] = x.edges[i].server()
	case event == 5 && x.worker == nil:
		x.note("a worker starts")
		x.startWorker()
	case event == 5:
		x.note("the worker dies")
		x.worker.kill()
		x.worker = nil
	case x.steady:
	case x.archive != nil:
		x.note("the archive stops")
		x.archive()
		x.archive = nil
	default:
		x.note("the archive starts")
		x.archive = x.world.archive(x.folder)
	}
}

// takeOver changes the publisher at one relay, then at the archive's, and then at the other.
func (x *show) takeOver(first int) {
	x.note("a takeover, at relay %d first", first)
	x.current = x.encoders[1-slices.Index(x.encoders, x.current)]
	x.switchEdge(first)
	time.Sleep(ms(50 * x.random.IntN(8)))
	x.off()
	x.off = x.current.air(x.path)
	time.Sleep(ms(50 * x.random.IntN(8)))
	var viewer sync.WaitGroup
	defer viewer.Wait()
	if x.steady {
		listed := x.sourceFiles(x.servers[first])
		viewer.Go(func() { x.demand(x.servers[1-first], listed) })
	}
	time.Sleep(ms(50))
	x.switchEdge(1 - first)
	if x.worker != nil { // it follows the new publisher
		time.Sleep(ms(50 * x.random.IntN(20)))
		x.worker.kill()
		x.startWorker()
	}
}

// switchEdge changes the publisher at a relay, just after its viewers have read the playlists.
func (x *show) switchEdge(i int) {
	for _, url := range x.sourceURLs(x.servers[i]) {
		x.noteParts(x.servers[i], url, x.playlist(x.servers[i], url))
	}
	x.edges[i].switchTo(x.current)
}

func (x *show) noteParts(s *Service, url string, p *hlscheck.Playlist) {
	for _, part := range partsIn(url, p.Segments...) {
		x.parts.Store(listedPart{s, part}, time.Now())
	}
}

// checkParts demands the parts that a server has listed lately.
func (x *show) checkParts(s *Service) {
	for key, at := range x.parts.Range {
		if part := key.(listedPart); part.server == s && time.Since(at.(time.Time)) <= partAvailability {
			if status, _ := x.sameBytes(s, &x.bodies)(x.ctx, part.url); status != http.StatusOK {
				x.Errorf("%s was listed %v ago, and has the status %d", part.url, time.Since(at.(time.Time)), status)
			}
		}
	}
}

func (x *show) startWorker() {
	source := &encoder{world: x.world, b: x.relay(x.current.b, x.path)}
	synctest.Wait() // until the copy has all tracks
	x.worker = source.transcode(fmt.Sprint("w", x.random.Uint32()))
}

func (x *show) note(format string, args ...any) {
	x.Logf("%v: %s", time.Since(x.began), fmt.Sprintf(format, args...))
}

// sourceURLs returns those of the playlists of the publishers' own renditions.
func (x *show) sourceURLs(s *Service) []string {
	urls := x.renditionURLs(s)
	video := urls[slices.IndexFunc(urls, func(url string) bool { return strings.Contains(url, "/video/") })]
	return []string{video, strings.Replace(video, "/video/", "/audio/", 1)}
}

// sourceFiles returns the URLs of what a server lists of the publishers' own renditions.
func (x *show) sourceFiles(s *Service) []string {
	urls := x.sourceURLs(s)
	return slices.Concat(x.listedFiles(s, urls[0]), x.listedFiles(s, urls[1]))
}

// check has viewers of all renditions at all servers, except at those that lack the broadcast.
func (x *show) check(lacking ...int) {
	var viewers sync.WaitGroup
	for i, s := range x.servers {
		x.checkInvariants(s)
		if slices.Contains(lacking, i) {
			continue
		}
		for _, url := range x.renditionURLs(s) {
			viewers.Go(func() { x.read(s, url) })
		}
		viewers.Go(func() { x.checkParts(s) })
		if x.steady {
			x.read(s, x.videoURL(s, "cam/.rewind"))
		}
		if x.steady && lacking == nil {
			x.demand(x.servers[1-i], x.sourceFiles(s))
		}
	}
	viewers.Wait()
}

// read demands that a playlist keeps the rules of HLS, and that its server has its files.
func (x *show) read(s *Service, url string) {
	status, text := getter(s)(x.ctx, url)
	p, err := hlscheck.Parse(string(text))
	if status != http.StatusOK || err != nil {
		x.Errorf("%s: status %d, %v", url, status, err)
		return
	}
	if wrong := p.Check(); len(wrong) > 0 {
		x.Errorf("%s: %q\n%s", url, wrong, text)
	}
	x.noteParts(s, url, p)
	for _, file := range filesIn(url, p) {
		if status, _ := x.sameBytes(s, &x.bodies)(x.ctx, file); status != http.StatusOK {
			x.Errorf("%s is listed, and has the status %d", file, status)
		}
	}
}
