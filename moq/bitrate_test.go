package moq

import "testing"

// TestLateStartCountsOnce: a full link holds back the first frames of a broadcast, and then delivers in a burst. The frames that
// arrive before its timestamps give a rate must not be added to that rate.
func TestLateStartCountsOnce(t *testing.T) {
	const frameSize, framesPerSecond = 800, 10
	m := newMover(t)
	m.subscribe()
	m.describe(0, millis)
	group, b := m.group(0, 0), bitrate{whole: true, hindered: true}
	for i := range uint64(2 * framesPerSecond) {
		if err := group.WriteFrame(Frame{Timestamp: i * 1000 / framesPerSecond, Payload: make([]byte, frameSize)}); err != nil {
			t.Fatal(err)
		}
		b.add(m.b.sample(sampleEvery, false), rateEvery/2)
	}
	b.endPeriod(rateEvery)
	if want := wireBits(frameSize * framesPerSecond); b.rate < want*99/100 || b.rate > want*101/100 {
		t.Errorf("the bitrate is %d bit/s, want %d", b.rate, want)
	}
}
