package push

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// transcode announces AAC that is made of a track, and sends the rig's audio there. The catalog takes a while.
func (r *rig) transcode(from string) (kill func()) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	info := moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: 1000}
	catalog, err := b.Create(media.HangCatalog, info)
	check(r.t, err)
	aac, err := b.Create("audio", info)
	check(r.t, err)
	r.audio = &source{TrackWriter: aac, clock: r.video.clock, samples: r.video.samples}
	entry := strings.Replace(audioSection("mp4a.40.2"), `"codec"`, fmt.Sprintf(`"transcoded":{"name":"aac","from":%q},"codec"`, from), 1)
	time.AfterFunc(1550*time.Millisecond, func() { _ = catalog.WriteGroup(0, moq.Frame{Payload: []byte("{" + entry + "}")}) })
	announcement := r.origin.Publish(transcoded.Path("cam.hang"), b)
	return func() {
		r.audio.stopped = true
		b.Close(moq.ErrClosed)
		announcement.Withdraw()
	}
}

func newOpusRig(t *testing.T) *rig {
	r := newStoppedRig(t)
	r.list(videoSection(""), audioSection("opus"))
	go r.Run(t.Context())
	time.Sleep(sampleTime) // the archive hears of the broadcast before the worker does
	return r
}

// A restream begins with AAC, and keeps its connection and its video while no worker is there.
func TestAACReplacesOpus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newOpusRig(t)
		kill := r.transcode("audio")
		r.play(5 * time.Second)
		kill()
		r.play(8 * time.Second)
		kill = r.transcode("audio")
		r.play(5 * time.Second)
		r.expect(true, 0, 1)
		s := r.taken()[0]
		if video, audio := len(s.times[videoMessage]), len(s.times[audioMessage]); video != 170 || audio < 169 || s.silent > 91 {
			t.Errorf("%d video frames and %d of AAC, %d of them silent; want 17 s of each, 9 s silent", video, audio, s.silent)
		}
		if r.log.Count("Opus") != 0 || r.log.Count("restreaming silence") != 1 {
			t.Errorf("want one warning, of silence:\n%s", r.log.String())
		}

		r.video.Finish()
		r.catalog.Finish()
		r.announcement.Withdraw()
		synctest.Wait()
		kill() // before its track has ended
		if time.Sleep(linger + time.Second); len(r.taken()[0].commands) == 0 {
			t.Error("the restream outlasts its broadcast")
		}
	})
}

func TestOpusWithoutItsAAC(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newOpusRig(t)
		r.transcode("another track")
		if r.play(8 * time.Second); r.log.Count(cureAudio) != 1 || !r.Status()[0].Sending {
			t.Errorf("want Opus to be sent, with advice:\n%s", r.log.String())
		}
	})
}

func TestSlowWorkerCostsNoVideo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newOpusRig(t)
		r.transcode("audio")
		for i := range 400 {
			r.audio.stopped = i%3 > 0
			r.play(sampleTime)
		}
		r.expect(true, 0, 1)
		if sent := len(r.taken()[0].times[videoMessage]); sent != 390 {
			t.Errorf("%d of 390 video frames were sent", sent)
		}
	})
}

// The video goes out alone until there is AAC, which takes a new connection.
func TestAC3IsSentOnlyAsAAC(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStoppedRig(t)
		r.list(videoSection(""), audioSection("ac-3"))
		go r.Run(t.Context())
		r.play(4 * time.Second)
		if s := r.taken()[0]; len(s.times[videoMessage]) < 30 || len(s.times[audioMessage]) > 0 || r.log.Count("AC-3 is not restreamed") != 1 {
			t.Fatalf("want video alone, and a warning: %v\n%s", s.times, r.log.String())
		}
		r.transcode("audio")
		r.play(8 * time.Second)
		if all := r.taken(); len(all) != 2 || len(all[1].times[audioMessage])-all[1].silent < 30 {
			t.Errorf("%d connections, want a second with AAC:\n%s", len(all), r.log.String())
		}
	})
}

func TestAC3AloneWaitsForItsAAC(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStoppedRig(t)
		r.list(audioSection("ac-3"))
		go r.Run(t.Context())
		if r.play(4 * time.Second); len(r.taken()) > 0 || r.log.Count("AC-3 is not restreamed") != 1 {
			t.Fatalf("want no connection, and a warning:\n%s", r.log.String())
		}
		r.transcode("audio")
		r.play(8 * time.Second)
		if all := r.taken(); len(all) != 1 || len(all[0].times[audioMessage]) < 30 {
			t.Errorf("%d connections, want one with AAC:\n%s", len(all), r.log.String())
		}
	})
}
