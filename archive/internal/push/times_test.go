package push

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSoundFromBeforeTheFirstPictureIsNotCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.audio.clock -= 3 * time.Second
		r.play(30 * time.Second)
		r.expect(true, 0, 1)
	})
}

func TestTimeGoesBack(t *testing.T) {
	for step, failures := range map[time.Duration]int{300 * time.Millisecond: 0, 3 * time.Second: 1, time.Hour: 1} {
		t.Run(step.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.play(5 * time.Second)
				r.video.clock -= step
				r.audio.clock -= step
				r.play(5 * time.Second)
				r.expect(true, uint64(failures), 1+failures)
				pictures := 0
				for _, s := range r.taken() {
					pictures += len(s.times[videoMessage])
				}
				if pictures < 85 || r.log.Count("gone back") != failures {
					t.Errorf("%d of 100 pictures were sent\n%s", pictures, r.log.String())
				}
			})
		})
	}
}

func TestTracksOnDifferentClocksFail(t *testing.T) {
	for _, ahead := range []time.Duration{-time.Hour, time.Hour} {
		t.Run(ahead.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.audio.clock += ahead
				r.play(maxAge + 5*time.Second)
				if got := r.Status()[0]; got.Failures != 1 || r.log.Count("apart") != 1 {
					t.Errorf("%+v\n%s", got, r.log.String())
				}
			})
		})
	}
}

func TestOneTrackPauses(t *testing.T) {
	for _, video := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			paused := map[bool]*source{true: r.video, false: r.audio}[video]
			r.play(2 * time.Second)
			paused.stopped = true
			r.play(time.Minute)
			paused.stopped, paused.clock = false, paused.clock+time.Minute
			r.play(2 * time.Second)
			r.expect(true, 0, 1)
		})
	}
}
