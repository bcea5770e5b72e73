package ingest

import (
	"bufio"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts/codecs"
	srt "github.com/datarhei/gosrt"
	"github.com/datarhei/gosrt/packet"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// readSRT tells when it is read.
type readSRT struct {
	srt.Conn
	reading func()
}

func (c readSRT) ReadPacket() (packet.Packet, error) {
	c.reading()
	return c.Conn.ReadPacket()
}

// TestSRTIsDrained: pictures that wait for their time when the sender ends still come out.
func TestSRTIsDrained(t *testing.T) {
	t.Parallel()
	l, err := listenSRT("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var got pictureList
	accepted, ended := make(chan srt.Conn, 1), make(chan error, 1)
	go func() {
		req, err := l.Accept2()
		var conn srt.Conn
		if err == nil {
			conn, err = req.Accept()
		}
		if err == nil {
			err = receiveSRT(t.Context(), readSRT{conn, sync.OnceFunc(func() { accepted <- conn })}, &got)
		}
		ended <- err
	}()
	cfg := srt.DefaultConfig()
	cfg.PeerLatency, cfg.ConnectionTimeout, cfg.PeerIdleTimeout = time.Second, time.Minute, time.Minute
	out, err := srt.Dial("srt", l.Addr().String(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	in, track, buffer := <-accepted, &mpegts.Track{Codec: new(codecs.H264)}, bufio.NewWriterSize(out, 7*188)
	w := &mpegts.Writer{W: buffer, Tracks: []*mpegts.Track{track}}
	if err := errors.Join(w.Initialize(), w.WriteH264(track, 0, 0, keyFrame()), w.WriteH264(track, 3000, 3000, keyFrame()), buffer.Flush()); err != nil {
		t.Fatal(err)
	}
	testproc.Eventually(t, "the packet has arrived", func() error {
		var stats srt.Statistics
		if in.Stats(&stats); stats.Accumulated.PktRecv == 0 {
			return testproc.ErrNotYet
		}
		return nil
	})
	_ = out.Close()
	if err := <-ended; len(got.all) != 2 {
		t.Errorf("%d pictures of 2, and the end %v", len(got.all), err)
	}
}
