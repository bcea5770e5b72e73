package push

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Each event lies between two spans of 3 s, and adds so many video frames of its own.
func TestConnectionOutlastsEvents(t *testing.T) {
	pause := func(r *rig, s *source, d time.Duration) {
		s.stopped = true
		r.play(d)
		s.stopped, s.clock = false, s.clock+d
	}
	both := []string{videoSection(""), audioSection("mp4a.40.2")}
	for name, c := range map[string]struct {
		frames int
		event  func(*rig)
	}{
		"takeover": {0, func(r *rig) { r.announcement.Withdraw(); r.publish() }},
		"reconnect": {0, func(r *rig) {
			r.announcement.Withdraw()
			r.video.Abort(moq.ErrClosed)
			time.Sleep(linger / 2)
			r.publish()
		}},
		"short hole in the audio": {10, func(r *rig) { pause(r, r.audio, time.Second) }},
		"hole in both":            {0, func(r *rig) { r.video.clock += 9 * time.Second; r.audio.clock += 9 * time.Second }},
		"audio goes and returns": {200, func(r *rig) {
			r.list(both[video])
			pause(r, r.audio, 20*time.Second)
			if n := r.taken()[0].silent; n < 160 {
				r.t.Errorf("%d silent frames while the audio is away", n)
			}
			r.list(both...)
		}},
		"video goes and returns": {0, func(r *rig) { r.list(both[audio]); pause(r, r.video, 20*time.Second); r.list(both...) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.play(3 * time.Second)
				time.Sleep(time.Second)
				c.event(r)
				r.play(3 * time.Second)
				time.Sleep(time.Second)
				r.expect(true, 0, 1)
				frames, packets := r.taken()[0].times[videoMessage], r.taken()[0].times[audioMessage]
				if len(frames) != 60+c.frames || len(slices.Compact(slices.Clone(frames))) != len(frames) {
					t.Errorf("want %d frames with rising times: %v", 60+c.frames, frames)
				}
				if laid, want := time.Duration(len(packets)-1)*sampleTime, frames[len(frames)-1]; laid != want {
					t.Errorf("laid end to end, the last audio is at %v, want %v", laid, want)
				}
			})
		})
	}
}

func TestEndIsAnnounced(t *testing.T) {
	for name, end := range map[string]func(*rig){
		"of the broadcast":   func(r *rig) { r.announcement.Withdraw(); r.video.Abort(moq.ErrClosed) },
		"of the destination": func(r *rig) { r.Set(nil) },
		"of the format":      func(r *rig) { r.list(videoSection(`,"codedWidth":64`)) },
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			r.play(time.Second)
			end(r)
			time.Sleep(linger + time.Second)
			if got, want := r.taken()[0].commands, []any{"FCUnpublish", "key", "deleteStream", 1.0}; !slices.Equal(got, want) {
				t.Errorf("at the end %s the server got %v, want %v", name, got, want)
			}
		})
	}
}

func TestOpusIsWarnedOf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.play(time.Second)
		before := r.log.Count("Opus")
		r.list(videoSection(""), audioSection("opus"))
		synctest.Wait() // a catalog that the key frame overtakes waits for the next one
		if r.play(time.Second); before != 0 || r.log.Count("Opus") != 1 {
			t.Errorf("want one warning, after the change:\n%s", r.log.String())
		}
	})
}

// A catalog can arrive before the last frames of the video that it replaces, and after several groups of the new one.
func TestNewFormatLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.play(1700 * time.Millisecond)
		w, err := r.broadcast.Create("larger", moq.TrackInfo{MaxAge: 30 * time.Second, Timescale: 1000})
		check(t, err)
		larger := &source{TrackWriter: w, clock: time.Hour + 2*time.Second}
		for range 20 {
			check(t, cmp.Or(larger.write(), r.audio.write()))
		}
		r.list(strings.Replace(videoSection(`,"codedWidth":64`), `{"video":`, `{"larger":`, 1), audioSection("mp4a.40.2"))
		synctest.Wait()
		r.play(300 * time.Millisecond)
		r.video.Finish()
		time.Sleep(2 * time.Second)
		r.expect(true, 0, 2)
		for i, s := range r.taken() {
			if frames, packets := len(s.times[videoMessage]), len(s.times[audioMessage]); frames != 20 || packets < 19 || s.silent > 0 {
				t.Errorf("connection %d has %d frames and %d packets, %d of them silent; want 2 s of both", i, frames, packets, s.silent)
			}
		}
	})
}

func TestAddedAudioRepeatsNoVideo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.list(videoSection(""))
		synctest.Wait()
		r.play(1500 * time.Millisecond)
		r.list(videoSection(""), audioSection("mp4a.40.2"))
		r.play(2500 * time.Millisecond)
		r.expect(true, 0, 2)
		for i, s := range r.taken() {
			if frames := len(s.times[videoMessage]); frames != 20 {
				t.Errorf("connection %d has %d frames, want 20", i, frames)
			}
		}
	})
}

func TestMissingGroupsAreWarnedOf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.play(3 * time.Second)
		before := r.log.Count("groups are missing")
		r.video.samples += 10
		if r.play(5 * time.Second); before != 0 || r.log.Count("groups are missing") != 1 {
			t.Errorf("want one warning, after the loss:\n%s", r.log.String())
		}
	})
}

func TestRestreamIsMetered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.play(5 * time.Second)
		synctest.Wait()
		if sent := int64(r.Status()[0].Bytes); sent == 0 || r.metered.Load() != sent || r.metering.Load() != 1 {
			t.Errorf("%d of %d bytes are metered, on %d connections", r.metered.Load(), sent, r.metering.Load())
		}
		r.Set(nil)
		if time.Sleep(time.Minute); r.metering.Load() != 0 {
			t.Error("the connection is metered after its end")
		}
	})
}

// The tracks are subscribed to separately, and their groups arrive in any order.
func TestFirstGroupHasItsAudio(t *testing.T) {
	for name, before := range map[string]struct{ frames, packets int }{"the video is late": {0, 10}, "the audio is a group ahead": {10, 11}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newStoppedRig(t)
				write := func(s *source, samples int) {
					for range samples {
						check(t, s.write())
					}
				}
				write(r.video, before.frames)
				write(r.audio, before.packets)
				go r.Run(t.Context())
				time.Sleep(2 * time.Second)
				write(r.video, 20-before.frames)
				write(r.audio, 20-before.packets)
				time.Sleep(2 * time.Second)
				r.expect(true, 0, 1)
				if s := r.taken()[0]; len(s.times[videoMessage]) != 20 || len(s.times[audioMessage]) != 20 || s.silent > 0 {
					t.Errorf("%d packets are silent; want 2 s of both tracks: %v", s.silent, s.times)
				}
			})
		})
	}
}
