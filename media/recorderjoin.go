package media

import "slices"

// silentGroup returns how many fragments at the head of a video track's queue a takeover leaves out. known is false until enough
// of the video has arrived to tell.
//
// Each track of a standby is read from its newest group. If a group begins between the subscriptions to video and audio, the first
// video has no sound. The recording then continues at the next key frame, as it would have a moment later.
func (r *Recorder) silentGroup(video *recorded) (fragments int, known bool) {
	if r.started || !r.replaced || !video.Video {
		return 0, true
	}
	i := slices.IndexFunc(r.tracks, func(t *recorded) bool { return !t.Video && len(t.queue) > 0 })
	if i < 0 {
		return 0, true
	}
	sound, queue := r.tracks[i].queue[0].at, video.queue
	if sound-video.Time(queue[0].samples[0].PTS) <= keySkew {
		return 0, true
	}
	if queue[len(queue)-1].at < sound+keySkew && !video.over {
		return 0, false
	}
	nextKey := 1 + slices.IndexFunc(queue[1:], func(f fragment) bool { return f.samples[0].Key })
	if nextKey == 0 || (sound-video.Time(queue[nextKey].samples[0].PTS)).Abs() > keySkew {
		return 0, true
	}
	return nextKey, true
}
