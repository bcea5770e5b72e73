package ingest

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// feed is a broadcast in a room, by default with a key frame every 2 s.
type feed struct {
	*lease
	track    *moq.TrackWriter
	group    *moq.GroupWriter
	frames   int
	keyEvery int // seconds
	evicted  *limitError
}

const framesPerSecond = 10

func newFeed(t *testing.T, r *room, now time.Time, account string) *feed {
	t.Helper()
	f, cache := &feed{keyEvery: 2}, r.newCache()
	var refused *limitError
	f.lease, refused = r.admit(now, account, cache, func(why *limitError) { f.evicted = why })
	if refused != nil {
		t.Fatal(refused)
	}
	var err error
	f.track, err = moq.NewBroadcast(cache, nil).Create("video", moq.TrackInfo{MaxAge: time.Hour, Timescale: framesPerSecond})
	must(t, err)
	return f
}

// runFeeds lets feeds send at their rates in bit/s for some seconds, and checks that the room stays within its memory.
func runFeeds(t *testing.T, r *room, now time.Time, seconds int, rates map[*feed]int) time.Time {
	t.Helper()
	payload := make([]byte, 1<<20)
	for step := range seconds * framesPerSecond {
		now = now.Add(time.Second / framesPerSecond)
		var held int64
		for f, rate := range rates {
			if f.evicted != nil {
				continue
			}
			if step%framesPerSecond == 0 {
				f.cache.Advance(now)
			}
			f.write(t, now, payload[:rate/8/framesPerSecond])
		}
		for f := range rates {
			if f.evicted == nil {
				held += f.need()
			}
		}
		if held > r.memoryLimit {
			t.Fatalf("%d bytes are held, limit %d", held, r.memoryLimit)
		}
		if step%framesPerSecond == 0 {
			r.advance(now)
		}
	}
	return now
}

func (f *feed) write(t *testing.T, now time.Time, payload []byte) {
	t.Helper()
	key := f.frames%(f.keyEvery*framesPerSecond) == 0
	f.noteVideo(len(payload), key)
	if key {
		if f.group != nil {
			must(t, f.group.Close())
		}
		var err error
		f.group, err = f.track.Group(uint64(f.frames))
		must(t, err)
	}
	must(t, f.group.WriteFrame(moq.Frame{Timestamp: uint64(f.frames), Payload: payload}))
	f.frames++
	f.sample(now, len(payload))
}

// Eight streams of 8 Mbit/s would keep 240 MB. With less memory they keep less, and a modest account keeps its 30 s.
func TestCachesShrinkBeforeAnybodyIsClosed(t *testing.T) {
	r, now := newRoom(150<<20, limitSettings{}), time.Unix(1000, 0)
	modest := newFeed(t, r, now, "modest")
	rates := map[*feed]int{modest: 1e6}
	for range 8 {
		rates[newFeed(t, r, now, "large")] = 8e6
	}
	now = runFeeds(t, r, now, 45, rates)
	for f := range rates {
		if f.evicted != nil {
			t.Fatalf("closed: %v", f.evicted)
		}
	}
	if kept := modest.cache.Stats().Used; kept < 28*1e6/8 || r.shortages.Recent(now) != nil {
		t.Errorf("the modest account keeps %d bytes; shortages: %v", kept, r.shortages.Recent(now))
	}

	var extra []*feed
	for range 12 {
		extra = append(extra, newFeed(t, r, now, "large"))
		rates[extra[len(extra)-1]] = 8e6
	}
	runFeeds(t, r, now, 10, rates)
	if extra[len(extra)-1].evicted != errMemory {
		t.Error("the newest of 20 streams is not closed")
	}
	for f := range rates {
		if f.number <= 9 && f.evicted != nil {
			t.Errorf("broadcast %d, which ran before, is closed", f.number)
		}
	}
}

// Each needs 27 s of its 7 Mbit/s, which is more than half of the memory for broadcasts.
func TestLongGroupsCloseNoMoreThanNecessary(t *testing.T) {
	r, now := newRoom(64<<20, limitSettings{}), time.Unix(1000, 0)
	rates := make(map[*feed]int)
	for range 4 {
		f := newFeed(t, r, now, "a")
		f.keyEvery, rates[f] = 24, 7e6
	}
	runFeeds(t, r, now, 100, rates)
	for f := range rates {
		if closed := f.evicted != nil; closed != (f.number > 1) {
			t.Errorf("broadcast %d is closed: %t", f.number, closed)
		}
	}
}

func TestBitrateLimitClosesTheNewest(t *testing.T) {
	r, now := newRoom(1<<30, limitSettings{AccountBitrate: 1e6}), time.Unix(1000, 0)
	show := newFeed(t, r, now, "a")
	now = runFeeds(t, r, now, 60, map[*feed]int{show: 900e3})
	second, audio := newFeed(t, r, now, "a"), newFeed(t, r, now, "a")
	rates := map[*feed]int{show: 900e3, second: 900e3, audio: 64e3}
	now = runFeeds(t, r, now, 14, rates)
	if _, refused := r.admit(now, "a", r.newCache(), nil); refused == nil || refused.limit != limitBitrate {
		t.Errorf("during the cooldown: %v", refused)
	}
	now = runFeeds(t, r, now, 60, rates)
	if show.evicted != nil || audio.evicted != nil || second.evicted == nil {
		t.Errorf("the show: %v, the audio: %v, the second show: %v; want only the last closed", show.evicted, audio.evicted, second.evicted)
	}
	for _, f := range []*feed{show, audio, newFeed(t, r, now, "a")} {
		f.release()
	}
	r.advance(now.Add(time.Minute))
	if slots, memory := r.used(); slots != 0 || memory != 0 || len(r.accounts) != 0 {
		t.Errorf("%d slots, %d bytes and %d accounts are left", slots, memory, len(r.accounts))
	}
}
