package ingest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/codecs"
	srt "github.com/datarhei/gosrt"
	"github.com/datarhei/gosrt/packet"

	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// An archive dates the end of a run by its last frame, so none may wait until the ingest has given up on its encoder.
func TestNoAudioWaitsForADeadEncoder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := offline(t, slog.New(slog.DiscardHandler))
		e, _ := b.take(t.Context(), func() {})
		live := media.NewLive(e)
		audio := live.Add()
		must(t, audio.SetG711(true, 8000, 1))
		must(t, errors.Join(audio.WriteAudio(0, make([]byte, 160)), live.Flush())) // half a fragment
		synctest.Sleep(stallTime)
		track, err := b.up.b.Hold(moq.TrackKey{Name: "audio"})
		must(t, err)
		defer track.Drop()
		if _, _, ok := track.LargestObject(); !ok {
			t.Error("the frame is not published when the encoder counts as stalled")
		}
	})
}

// silentSRT has one packet, and ends some time later.
type silentSRT struct {
	srt.Conn
	packet packet.Packet
	wait   time.Duration
	ending func()
}

func (c *silentSRT) ReadPacket() (packet.Packet, error) {
	if p := c.packet; p != nil {
		c.packet = nil
		return p, nil
	}
	time.Sleep(c.wait)
	c.ending()
	return nil, io.EOF
}

// Only the next picture or a shutdown shows that a picture in MPEG-TS is complete.
func TestLastPictureOfSRT(t *testing.T) {
	var stream bytes.Buffer
	track, buffer := &mpegts.Track{Codec: new(codecs.H264)}, bufio.NewWriter(&stream)
	w := &mpegts.Writer{W: buffer, Tracks: []*mpegts.Track{track}}
	must(t, errors.Join(w.Initialize(), w.WriteH264(track, 0, 0, keyFrame()), w.WriteH264(track, 3000, 3000, keyFrame()), buffer.Flush()))
	for shutdown, want := range map[bool]int{true: 2, false: 1} {
		synctest.Test(t, func(t *testing.T) {
			var got pictureList
			conn := &silentSRT{packet: packet.NewPacket(nil), wait: handshakeTimeout}
			conn.packet.SetData(stream.Bytes())
			in := &srtReader{conn: conn, to: &got, last: time.Now(), idle: time.NewTimer(idleTimeout)}
			conn.ending = func() { in.shutDown.Store(shutdown) }
			if err := media.ReadTS(in, &got); len(got.all) != want {
				t.Errorf("shutdown %t: %d pictures and the end %v, want %d", shutdown, len(got.all), err, want)
			}
		})
	}
}
