package push

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/bluenviron/gortmplib/pkg/bytecounter"
	"github.com/bluenviron/gortmplib/pkg/rawmessage"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// After 4 hours and 40 minutes a timestamp no longer fits its field.
func TestChunksOfALongStream(t *testing.T) {
	var stream []byte
	times := []uint32{0, max24 - 1, max24, max24 + 40}
	payload := bytes.Repeat([]byte("0123456789"), chunkSize/4)
	for _, at := range times {
		stream = message{videoMessage, 1, at, []byte("head"), payload}.appendChunks(stream)
	}
	in := bytecounter.NewReader(bytes.NewReader(stream))
	r := rawmessage.NewReader(in, in, func(uint32) error { return nil })
	if err := r.SetChunkSize(chunkSize); err != nil {
		t.Fatal(err)
	}
	for _, at := range times {
		m, err := r.Read()
		if err != nil || m.Timestamp != time.Duration(at)*time.Millisecond || string(m.Body) != "head"+string(payload) {
			t.Fatalf("the message at %d ms: %v", at, err)
		}
	}
	if _, err := r.Read(); err != io.EOF {
		t.Errorf("after the last message: %v", err)
	}
}

func TestTags(t *testing.T) {
	for _, c := range []struct {
		video, key bool
		fourCC     string
		packet     byte
		want       string
	}{
		{true, true, "", sequenceStart, "\x17\x00\xff\xff\xfe"},
		{true, false, "", codedFrames, "\x27\x01\xff\xff\xfe"},
		{true, true, "hvc1", sequenceStart, "\x90hvc1"},
		{true, true, "hvc1", codedFrames, "\x91hvc1\xff\xff\xfe"},
		{true, false, "av01", codedFrames, "\xa1av01"},
		{false, true, "", codedFrames, "\xaf\x01"},
		{false, true, "Opus", sequenceStart, "\x90Opus"},
	} {
		track := track{init: &cmaf.Init{Video: c.video}, codec: codec{fourCC: c.fourCC}}
		if got := track.tag(c.packet, c.key, -2, nil).header; string(got) != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
