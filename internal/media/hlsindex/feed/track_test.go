package feed

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/moq"
)

// A track whose relay is gone says nothing about which groups exist.
func TestFramesOfATrackThatHasFailed(t *testing.T) {
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := b.Create("video", moq.DefaultTrackInfo)
	if err != nil {
		t.Fatal(err)
	}
	track, err := Source{Broadcast: b}.Hold("video")
	if err != nil {
		t.Fatal(err)
	}
	defer track.Close()
	w.Abort(moq.ErrClosed)
	for _, err = range track.Frames(t.Context(), new(cmaf.Init), 7, 0) {
		break
	}
	if !errors.Is(err, moq.ErrClosed) {
		t.Errorf("error %v, want %v", err, moq.ErrClosed)
	}
}

func TestFramesWaitForAGroupThatWasOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := moq.NewBroadcast(moq.NewCache(0), nil)
		w, err := b.Create("audio", moq.DefaultTrackInfo)
		if err != nil {
			t.Fatal(err)
		}
		track, err := Source{Broadcast: b}.Subscribe(t.Context(), "audio")
		if err != nil {
			t.Fatal(err)
		}
		defer track.Close()
		for i, group := range []uint64{0, 2, 1, 4} {
			time.AfterFunc(time.Duration(i)*reorderWait/2, func() {
				if err := w.WriteGroup(group, moq.Frame{Payload: cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{{Payload: []byte{1}}})}); err != nil {
					t.Error(err)
				}
			})
		}
		for f, err := range track.Frames(t.Context(), &cmaf.Init{ID: 1, Timescale: 1000}, 0, 0) {
			if (err != nil) != (f.Group == 3) {
				t.Errorf("group %d: %v", f.Group, err)
			}
		}
	})
}

// distant is a source that takes a round trip of 100 ms for each group, which is an audio packet of 20 ms.
type distant struct{}

func (distant) Open(w *moq.TrackWriter) { _ = w.SetInfo(moq.DefaultTrackInfo) }

func (distant) Fetch(_ moq.TrackKey, g *moq.GroupWriter, _ uint64, _ uint8) func() {
	answer := time.AfterFunc(100*time.Millisecond, func() {
		at := int64(g.Sequence()) * 20
		_ = g.WriteFrame(moq.Frame{Payload: cmaf.AppendFragment(nil, 1, 1, []cmaf.Sample{{DTS: at, PTS: at, Duration: 20, Payload: []byte{1}}})})
		_ = g.Close()
	})
	return func() { answer.Stop() }
}

func TestShortGroupsAreReadFasterThanTheyPlay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		track, err := Source{Broadcast: moq.NewBroadcast(moq.NewCache(0), distant{})}.Hold("audio")
		if err != nil {
			t.Fatal(err)
		}
		defer track.Close()
		began := time.Now()
		for f, err := range track.Frames(t.Context(), &cmaf.Init{ID: 1, Timescale: 1000}, 0, 0) {
			if err != nil {
				t.Fatal(err)
			} else if f.DTS == 2000 {
				break
			}
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("2 s of audio took %v", took)
		}
	})
}
