package media

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
)

// TestReadUnfinishedMP4: wherever a file breaks off, the error says so. A segment is whole, and lacks something else.
func TestReadUnfinishedMP4(t *testing.T) {
	const unfinished = "not finished (recording interrupted or copy incomplete)"
	whole := load(t, "", film(t, "c.mp4"))
	fragments := load(t, "", film(t, "f.mp4", "-movflags", "empty_moov+frag_keyframe+skip_trailer"))
	mdat, moov := bytes.Index(whole, []byte("mdat"))-4, bytes.LastIndex(whole, []byte("moov"))-4
	for name, tc := range map[string]struct {
		in   []byte
		want string
	}{
		"in the media data":    {whole[:mdat+100], unfinished},
		"before the moov":      {whole[:moov], unfinished},
		"in the moov's header": {whole[:moov+3], unfinished},
		"in the moov":          {whole[:moov+100], unfinished},
		"a killed recorder":    {slices.Concat(whole[:mdat], make([]byte, 4), whole[mdat+4:moov]), unfinished},
		"in a fragment":        {fragments[:len(fragments)-10], unfinished},
		"a segment":            {append(box("styp"), fragments[bytes.Index(fragments, []byte("moof"))-4:]...), "init segment"},
	} {
		if err := Read(bytes.NewReader(tc.in), discard{}); !errors.Is(err, io.ErrUnexpectedEOF) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
}

func TestEventMessagesAreNamed(t *testing.T) {
	in := load(t, "", film(t, "f.mp4", "-movflags", "empty_moov+frag_keyframe+skip_trailer"))
	got := new(listener)
	if err := Read(bytes.NewReader(append(in, box("emsg")...)), got); err != nil || warned(&got.warnings, WarnTrack, "emsg") != 1 {
		t.Errorf("%v, with the warnings %v; want one of emsg", err, got.warnings.List())
	}
}
