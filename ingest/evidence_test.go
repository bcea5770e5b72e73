package ingest

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func TestArrivalsCountLossesBeforeRepair(t *testing.T) {
	var numbers arrivals
	link, now := new(gauge.Datagrams), time.Now()
	for _, number := range []uint16{65_533, 65_534, 1, 65_535, 1, 2, 40_000, 40_001} {
		numbers.count(link, now, number)
	}
	if got := link.Reception(now); got.Packets != 8 || got.LostPackets != 2 {
		t.Errorf("%d of %d packets lost, want 2 of 8", got.LostPackets, got.Packets)
	}
}

// measuring returns an ingest whose inputs the test takes samples of.
func measuring(t *testing.T) *Server {
	s := newServer(t)
	s.measures = true
	t.Cleanup(s.endAll)
	return s
}

// awaitEvidence takes samples until their sum is as wanted.
func awaitEvidence(t *testing.T, s *Server, into *evidence.Series, what string, wanted func(evidence.Sample) bool) {
	t.Helper()
	testproc.Eventually(t, what, func() error {
		for _, part := range s.inputs.Take(time.Now(), evidence.Load{}) {
			into.Extend(part)
		}
		if !wanted(into.Total()) {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// TestEvidenceOfACamera: a camera that hangs up and is called again stays in one series. When the ingest hangs up, the
// series ends, and does not say that the camera has.
func TestEvidenceOfACamera(t *testing.T) {
	t.Parallel()
	s, c := measuring(t), startCamera(t)
	src, err := parseSource("cam=" + c.url(cameraPassword, "/a"))
	if err != nil {
		t.Fatal(err)
	}
	var pulling sync.WaitGroup
	t.Cleanup(pulling.Wait)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	pulling.Go(func() { s.pull(ctx, src) })
	var series evidence.Series
	awaitEvidence(t, s, &series, "frames", func(total evidence.Sample) bool { return total.Frames > 0 })
	if e := series.Encoder; e.Protocol != "rtsp" || len(e.Tracks) != 2 || len(e.Warnings) == 0 {
		t.Errorf("the encoder is %+v", e)
	}
	c.conn.Load().Close()
	awaitEvidence(t, s, &series, "the close", func(total evidence.Sample) bool { return total.Switch == evidence.Closed })
	if series.Ended {
		t.Error("the series has ended")
	}
	awaitEvidence(t, s, new(evidence.Series), "more frames", func(total evidence.Sample) bool { return total.Frames > 0 })
	stop()
	pulling.Wait()
	if last := s.inputs.Take(time.Now(), evidence.Load{}); len(last) != 1 || !last[0].Ended || last[0].Total().Switch != "" {
		t.Errorf("at the end: %+v", last)
	}
}

// TestEvidenceOfARevokedKey: an encoder that is sent away has neither closed nor lost its connection.
func TestEvidenceOfARevokedKey(t *testing.T) {
	t.Parallel()
	s := measuring(t)
	e, err := s.open(t.Context(), "cam", "", 0, host(1), func() {})
	if err != nil {
		t.Fatal(err)
	}
	arrivesOver(e, new(gauge.Datagrams))
	video := newRTMPTracks(e)
	if err := video.takeVideo(0, flvPacket{codec: "avc1", config: true, data: []byte(avcC)}); err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		if err := video.takeVideo(time.Duration(i)*200*time.Millisecond, flvPacket{codec: "avc1", data: []byte(idr(1))}); err != nil {
			t.Fatal(err)
		}
	}
	e.b.up.b.Close(errKey)
	e.endedWith(os.ErrDeadlineExceeded)
	s.leave(e)
	if last := s.inputs.Take(time.Now(), evidence.Load{}); len(last) != 1 || !last[0].Ended || last[0].Total().Switch != "" {
		t.Errorf("at the end: %+v", last)
	}
}

// TestEvidenceOfACall: packets that never arrive make a WHIP call lossy.
func TestEvidenceOfACall(t *testing.T) {
	t.Parallel()
	s := measuring(t)
	e, err := s.open(t.Context(), "cam", "", 0, host(1), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.finish(e)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	track, _ := likeOBS(t, func(c *call) {
		ready := make(chan struct{})
		running.Go(func() { _ = c.run(ctx, e, func() { close(ready) }) })
		<-ready
	})
	packer := rtp.NewPacketizer(1200, 96, 1, new(codecs.H264Payloader), rtp.NewFixedSequencer(1), 90_000)
	running.Go(func() {
		sendFrames(ctx, func(time.Duration) error {
			const start = "\x00\x00\x01"
			for _, p := range packer.Packetize([]byte(start+testSPS+start+testPPS+start+"\x65\x88"+idr(10)[4:]), 3000) {
				if p.SequenceNumber%10 != 0 {
					_ = track.WriteRTP(p) // what fails is missed below
				}
			}
			return nil
		})
	})
	awaitEvidence(t, s, new(evidence.Series), "loss", func(total evidence.Sample) bool { return total.Frames > 0 && total.Lossy() })
}
