package recorded

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// The dates of video with B-frames are later than those of audio with the same decode time.
func TestSilenceContinuesTheDatesOfItsAudio(t *testing.T) {
	segment := func(from, to, date int64) playlist.Segment {
		s := playlist.Segment{Record: &hlsindex.Record{Timescale: 1000, DTS: from, Date: date}, HasSilence: true}
		return s.Until(&hlsindex.Record{Previous: hlsindex.Summary{End: to, Frames: 1}})
	}
	video, audio := []playlist.Segment{segment(0, 3000, 50_080)}, segment(1000, 2000, 51_000)
	before, after := silence(audio, video, nil, &audio), silence(audio, video, &audio, nil)
	if before[0].Date != 50_000 || after[0].Date != 52_000 {
		t.Errorf("silence has the dates %d and %d, want 50000 and 52000", before[0].Date, after[0].Date)
	}

	audio.HasSilence = false // as with AC-3
	if gaps := silence(audio, video, nil, &audio); gaps != nil {
		t.Errorf("%d gaps before the audio, want none", len(gaps))
	}
	if gap := silence(audio, video, nil, nil)[0]; !gap.Missing || gap.File == audio.File {
		t.Errorf("a run without audio has %+v, want a gap with a URL of its own", gap)
	}
}

func TestBriefAudioDoesNotCutOffTheVideoBeforeIt(t *testing.T) {
	// V is a run with video, A a long one with only audio, and a a short one.
	for runs, want := range map[string]string{"Va": "V", "VaaV": "VV", "VA": "A", "VAa": "Aa", "aV": "V", "aa": "aa"} {
		var spans []Span
		for _, kind := range runs {
			s := spanWith(timeline.Span{Run: string(kind), From: time.Hour, To: time.Hour + time.Minute}, 1, 2)
			s.Renditions[0].Video = kind == 'V'
			if kind == 'a' {
				s.To = s.From + time.Second
			}
			spans = append(spans, s)
		}
		rest, brief := SplitOffBriefAudio(spans)
		var got string
		for _, s := range Playable(rest) {
			got += s.Run
		}
		if got != want || len(rest)+len(brief) != len(spans) {
			t.Errorf("%s: the playlist has %q and %d runs are split off, want %q", runs, got, len(brief), want)
		}
	}
}
