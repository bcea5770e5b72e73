package moqlite_test

import (
	"bufio"
	"errors"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// foreignPublisher speaks moq-lite-06 without our extensions. Each of its groups has its number as its only frame.
type foreignPublisher struct {
	t       *testing.T
	conn    *fakeConn
	answers core.Stream
	reader  *moq.Subscription // at the relay, for the newest group
	fetches atomic.Int64
}

// newForeignPublisher answers FETCH for the cached groups.
func newForeignPublisher(t *testing.T, maxAge time.Duration, cached ...uint64) *foreignPublisher {
	relay := newSide(3)
	p := &foreignPublisher{t: t, conn: relay.announcer(t, lite.V06)}
	p.reader = relay.subscribe(t, moq.SubscribeOptions{MaxAge: maxAge, Start: moq.Start{NoEarlier: true}, ReportGroups: true})
	answerTrack(t, p.conn, lite.V06)
	p.answers, _ = accept(t, p.conn)
	go func() {
		for {
			stream, err := p.conn.AcceptStream(t.Context())
			if err != nil {
				return
			}
			p.answerFetch(stream, cached)
		}
	}()
	return p
}

func (p *foreignPublisher) answerFetch(stream core.Stream, cached []uint64) {
	r := bufio.NewReader(stream)
	if kind, err := r.ReadByte(); err != nil || lite.BidiStream(kind) != lite.StreamFetch {
		return
	}
	p.fetches.Add(1)
	body, _ := lite.ReadBody(r, lite.V06, nil) // nothing is decoded if it fails
	m, err := lite.DecodeFetch(body, lite.V06)
	if err != nil || !slices.Contains(cached, m.Group) {
		stream.Reset(core.StreamNotFound)
		return
	}
	p.write(stream, frameOfGroup(m.Group))
	p.close(stream)
}

func frameOfGroup(sequence uint64) []byte {
	payload := strconv.FormatUint(sequence, 10)
	return append(lite.AppendFrameHeader(nil, lite.V06, int64(sequence), uint64(len(payload))), payload...)
}

func (p *foreignPublisher) write(to core.SendStream, b []byte) {
	if _, err := to.Write(b); err != nil {
		p.t.Error(err)
	}
}

func (p *foreignPublisher) close(stream core.SendStream) {
	if err := stream.Close(); err != nil {
		p.t.Error(err)
	}
}

// begin sends a group without its last bytes.
func (p *foreignPublisher) begin(sequence uint64, lacking int) core.SendStream {
	stream, err := p.conn.OpenUniStream()
	if err != nil {
		p.t.Fatal(err)
	}
	b := append(lite.AppendGroupStream(nil, lite.V06, lite.GroupHeader{Sequence: sequence}), frameOfGroup(sequence)...)
	p.write(stream, b[:len(b)-lacking])
	synctest.Wait()
	return stream
}

// start states the first of some groups as the start, and sends them.
func (p *foreignPublisher) start(sequences ...uint64) {
	p.write(p.answers, lite.SubscribeStart{Group: sequences[0]}.Append(nil, lite.V06))
	for _, sequence := range sequences {
		p.close(p.begin(sequence, 0))
	}
}

// expect compares what the reader has got and missed after a while.
func (p *foreignPublisher) expect(want []string, missed ...uint64) {
	p.t.Helper()
	time.Sleep(2 * time.Second)
	if got := sorted(groups(p.t, p.reader)); !slices.Equal(got, want) {
		p.t.Errorf("the reader gets the groups %q, want %q", got, want)
	}
	var got []uint64
	for r, ok := p.reader.NextMissed(); ok; r, ok = p.reader.NextMissed() {
		got = append(got, r.Sequence())
	}
	if !slices.Equal(got, missed) {
		p.t.Errorf("the reader misses the groups %d, want %d", got, missed)
	}
}

func TestOpeningFetchesWhatIsPassedOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newForeignPublisher(t, time.Minute, 8, 9, 10, 11, 13, 14)
		p.start(10, 14)
		p.expect([]string{"10", "11", "13", "14"}) // nothing of the past, and no report of the unused 12
		p.close(p.begin(20, 0))
		p.expect([]string{"20"})
		if n := p.fetches.Load(); n != 3 {
			t.Errorf("%d fetches, want one for each number in the opening's gap", n)
		}
	})
}

func TestOpeningGivesUpOnSparseNumbers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newForeignPublisher(t, time.Minute)
		p.start(1000, 2000, 3000)
		p.expect([]string{"1000", "2000", "3000"})
		if n := p.fetches.Load(); n > 8 {
			t.Errorf("%d fetches for unused numbers", n)
		}
	})
}

func TestOpeningFetchesNothingForTheLiveEdge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newForeignPublisher(t, 0, 11, 12)
		p.start(10, 13)
		p.begin(12, 1).Reset(core.StreamExpired)
		time.Sleep(5 * time.Second)
		if n := p.fetches.Load(); n > 0 {
			t.Errorf("%d fetches for a reader who wants only the newest group", n)
		}
	})
}

// Both groups are reset in the middle of their frame, and the publisher has kept one.
func TestOpeningCompletesWhatIsReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newForeignPublisher(t, time.Minute, 11, 14)
		p.start(10, 13)
		p.begin(11, 1).Reset(core.StreamExpired)
		p.begin(12, 1).Reset(core.StreamExpired)
		p.expect([]string{"10", "11", "13"}, 12)
		p.begin(14, 1).Reset(core.StreamExpired) // by now the publisher goes by the reader's age
		p.expect(nil, 14)
	})
}

func TestDropWithAnErrorIsALoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newForeignPublisher(t, time.Minute, 11)
		drop := func(first, last uint64, code core.StreamCode) {
			p.write(p.answers, lite.SubscribeDrop{First: first, Last: last, Code: uint64(code)}.Append(nil, lite.V06))
		}
		p.start(10)
		drop(11, 12, core.StreamExpired)
		p.expect([]string{"10", "11"}, 12)
		drop(0, 9, core.StreamExpired)
		drop(13, 19, 0)
		drop(20, 21, core.StreamEvicted)
		p.expect(nil, 20, 21)
	})
}

// Another implementation names both unused numbers and stale groups with the code 0.
func TestDropsThatAreUnusedNumbers(t *testing.T) {
	for name, tt := range map[string]struct {
		groups []uint64
		unused bool
	}{
		"microseconds":       {[]uint64{0, 1_000_000}, true},
		"milliseconds":       {[]uint64{0, 107, 214, 321}, true},
		"a burst":            {[]uint64{0, 500}, false},
		"congestion":         {[]uint64{0, 1, 2, 3, 4, 100, 200, 300}, false},
		"single stale group": {[]uint64{0, 2, 4, 6, 8}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newForeignPublisher(t, time.Minute)
			p.start(tt.groups[0])
			for i, group := range tt.groups[1:] {
				if first := tt.groups[i] + 1; first < group {
					p.write(p.answers, lite.SubscribeDrop{First: first, Last: group - 1}.Append(nil, lite.V06))
				}
				p.close(p.begin(group, 0))
			}
			time.Sleep(2 * time.Second)
			r, unused := p.reader.Track().Unused(0)
			if fetches := p.fetches.Load(); unused != tt.unused || unused && (r.First != 1 || fetches > 0) {
				t.Errorf("%s: the numbers %v are unused: %t, after %d fetches", name, r, unused, fetches)
			}
		})
	}
}

// A reader finds the declaration when it gets the group. A publisher that declares nothing holds up only one group.
func TestGroupWaitsForTheDeclarationThatItHasOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newForeignPublisher(t, time.Minute)
		p.start(0)
		synctest.Wait()
		arrived := func(group uint64) bool {
			synctest.Wait()
			return p.reader.Track().Has(group)
		}
		if p.close(p.begin(1e6, 0)); arrived(1e6) {
			t.Error("the group is there before its declaration")
		}
		if p.write(p.answers, lite.SubscribeDrop{First: 1, Last: 1e6 - 1}.Append(nil, lite.V06)); !arrived(1e6) {
			t.Error("the group is not there with its declaration")
		}
		p.close(p.begin(2e6, 0))
		time.Sleep(200 * time.Millisecond)
		if p.close(p.begin(3e6, 0)); !arrived(2e6) || !arrived(3e6) {
			t.Error("groups without a declaration are still held")
		}
	})
}

// A peer that does not know the answer would end the track. On 06 it gets SUBSCRIBE_DROP.
func TestSkipsAreReportedOnlyOnRequest(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		for _, asks := range []bool{false, true} {
			publisher, relay := newSide(1), newSide(3)
			relay.conf.Setup.Objects = asks
			join(t, v, publisher, relay)
			w := publisher.local(t, "v")
			synctest.Wait()
			reader := relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute, ReportGroups: true})
			write(t, w, 0, "0")
			empty, err := w.Group(1)
			if err != nil {
				t.Fatal(err)
			}
			empty.Abort(moq.ErrEvicted)
			write(t, w, 2, "2")
			if got := groups(t, reader); !slices.Equal(got, []string{"0", "2"}) {
				t.Errorf("asks %t: the reader gets the groups %q, want 0 and 2", asks, got)
			}
			r, told := reader.NextMissed()
			if told != (asks || v >= lite.V06) || told && (r.Sequence() != 1 || !errors.Is(r.Err(), moq.ErrEvicted)) {
				t.Errorf("asks %t: the reader is told %t, want of the eviction of group 1 if it asks, or on 06", asks, told)
			}
		}
	})
}
