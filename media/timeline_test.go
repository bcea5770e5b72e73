package media

import (
	"testing"
	"time"
)

// Times go on where the source's do not.
func TestTimeline(t *testing.T) {
	const ms = time.Millisecond
	type step struct {
		after, dts, want time.Duration // after the step before; want: in our time
	}
	for name, steps := range map[string][]step{
		"begins anywhere":                {{0, time.Hour, firstTime}, {33 * ms, time.Hour + 33*ms, firstTime + 33*ms}},
		"an encoder that restarts at 0":  {{0, 10 * time.Second, firstTime}, {5 * time.Second, 0, firstTime + 5*time.Second}, {33 * ms, 33 * ms, firstTime + 5*time.Second + 33*ms}},
		"a file that is repeated":        {{0, 10 * time.Second, firstTime}, {0, 0, firstTime + leastGap}},
		"a leap":                         {{0, 0, firstTime}, {40 * ms, time.Hour, firstTime + 40*ms}},
		"slides, the second a bit early": {{0, 0, firstTime}, {12 * time.Second, 15 * time.Second, firstTime + 15*time.Second}},
		"a pause in step with the time":  {{0, 0, firstTime}, {8 * time.Second, 8 * time.Second, firstTime + 8*time.Second}},
	} {
		t.Run(name, func(t *testing.T) {
			var l timeline
			var track trackTime
			now := time.Unix(1_800_000_000, 0)
			for i, s := range steps {
				now = now.Add(s.after)
				if got := s.dts + l.place(now, s.dts, &track); got != s.want {
					t.Errorf("step %d: %v, want %v", i, got, s.want)
				}
			}
		})
	}
}

// A source starts anew at 0 while sound of before is still on its way, and comes back with a new picture track.
func TestTimelineOfTwoTracks(t *testing.T) {
	var l timeline
	var sound, picture, another trackTime
	now := time.Unix(1_800_000_000, 0)
	for i, s := range []struct {
		track     *trackTime
		dts, want time.Duration
	}{
		{&picture, 20 * time.Second, firstTime},
		{&sound, 20 * time.Second, firstTime},
		{&picture, 0, firstTime + leastGap},                                             // anew
		{&sound, 20*time.Second + 21*time.Millisecond, firstTime + 21*time.Millisecond}, // late
		{&sound, 21 * time.Millisecond, firstTime + leastGap + 21*time.Millisecond},
		{&another, 40 * time.Millisecond, firstTime + leastGap + 40*time.Millisecond},
	} {
		if got := s.dts + l.place(now, s.dts, s.track); got != s.want {
			t.Errorf("step %d: %v, want %v", i, got, s.want)
		}
	}
}

// Audio that pauses while the video continues is still in step afterwards.
func TestTimelineOfPausedTrack(t *testing.T) {
	var l timeline
	var audio, video trackTime
	now := time.Unix(1_800_000_000, 0)
	before := l.place(now, 0, &audio)
	for at := range time.Duration(21) {
		l.place(now, at*time.Second, &video)
	}
	if after := l.place(now, 19500*time.Millisecond, &audio); after != before {
		t.Errorf("offset %v, want %v", after, before)
	}
}
