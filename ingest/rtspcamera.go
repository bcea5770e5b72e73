package ingest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/bluenviron/gortsplib/v5"
	"github.com/bluenviron/gortsplib/v5/pkg/base"
	"github.com/bluenviron/gortsplib/v5/pkg/description"
	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/bluenviron/gortsplib/v5/pkg/liberrors"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/media"
)

// maxCameraTracks bounds the tracks that are taken from a camera.
const maxCameraTracks = 8

var (
	errNoTracks = errors.New("the camera sends nothing that can be carried: set it to H.264 or H.265, and AAC or Opus")

	warnDescription = media.Warning{Kind: media.WarnTrack, Reason: "the camera's description of a track cannot be read", Advice: "choose another codec for it"}
)

// camera is what one RTSP session brings: tracks, or one MPEG transport stream.
type camera struct {
	fail    func(error) // is told what ends them
	tracks  []cameraTrack
	ts      *io.PipeReader
	reading sync.WaitGroup   // of ts
	udp     *gauge.Datagrams // nil over TCP

	mu     sync.Mutex // guards what follows, and the tracks once they play
	extras []mediaExtras
	to     media.Sink // nil until begin
	began  time.Time
	early  []media.Warning
}

type cameraTrack struct {
	*rtpTrack
	mediaExtras
}

// warn keeps the first warnings until there is a sink.
func (cam *camera) warn(w media.Warning) {
	cam.mu.Lock()
	defer cam.mu.Unlock()
	if cam.to != nil {
		warn(cam.to, w)
	} else if len(cam.early) < media.MaxTracks {
		cam.early = append(cam.early, w)
	}
}

// described takes a description, and returns the one for the library.
func (cam *camera) described(body []byte) []byte {
	body, extras, unreadable := repairDescription(body)
	for range unreadable {
		cam.warn(warnDescription)
	}
	cam.mu.Lock()
	defer cam.mu.Unlock()
	cam.extras = extras
	return body
}

// choose returns the first format of a track that can be carried; nil = none. It prefers those that need no transcoder.
// A transport stream has no rtpTrack.
func (cam *camera) choose(m *description.Media) (format.Format, *rtpTrack) {
	if cam.ts != nil || len(cam.tracks) == maxCameraTracks {
		return nil, nil
	}
	for _, f := range slices.Concat(slices.DeleteFunc(slices.Clone(m.Formats), mayNeedTranscoder), m.Formats) {
		if h, ok := f.(*format.H264); ok && h.PacketizationMode == 0 {
			h.PacketizationMode = 1 // which includes mode 0, and the library refuses that over UDP
		}
		if t := newRTPTrack(f); t != nil || len(cam.tracks) == 0 && isTransportStream(f) {
			return f, t
		}
	}
	return nil, nil
}

func mayNeedTranscoder(f format.Format) bool {
	switch f.(type) {
	case *format.G711, *format.AC3, *format.MPEG1Audio:
		return true
	}
	return false
}

func isTransportStream(f format.Format) bool {
	_, static := f.(*format.MPEGTS)
	return static || slices.Contains([]string{"MP2T/90000", "mp2t/90000"}, f.RTPMap())
}

// setup asks for the tracks that can be carried. One that the camera refuses is left out.
func (cam *camera) setup(c *gortsplib.Client, u *base.URL) error {
	desc, _, err := c.Describe(u)
	if err != nil {
		return err
	}
	extras := make([]mediaExtras, len(desc.Medias))
	cam.mu.Lock()
	copy(extras, cam.extras)
	cam.mu.Unlock()
	var refused error
	for i, m := range desc.Medias {
		if m.IsBackChannel { // its loudspeaker
			continue
		}
		if m.Type != description.MediaTypeVideo && m.Type != description.MediaTypeAudio { // such as events of ONVIF
			cam.warn(warnData(fmt.Sprintf("the camera's data track %.40q", m.Formats[0].RTPMap())))
			continue
		}
		f, track := cam.choose(m)
		if f == nil {
			cam.warn(media.Warning{
				Kind: media.WarnTrack, Reason: "a track of the camera is not carried: " + reflect.TypeOf(m.Formats[0]).Elem().Name(),
				Advice: "set the camera to H.264 or H.265, and AAC or Opus, with 8 tracks at most",
			})
			continue
		}
		_, err := c.Setup(desc.BaseURL, m, 0, 0)
		status, answered := errors.AsType[liberrors.ErrClientBadStatusCode](err)
		switch {
		case answered && (len(cam.tracks) > 0 || status.Code != base.StatusUnsupportedTransport && status.Code != base.StatusUnauthorized):
			refused = cmp.Or(refused, err)
			cam.warn(media.Warning{
				Kind: media.WarnTrack, Reason: fmt.Sprintf("the camera refuses its %s track with status %d", reflect.TypeOf(f).Elem().Name(), status.Code),
				Advice: "enable the track in the camera, and allow this user to read it",
			})
		case err != nil:
			return err
		case track == nil:
			c.OnPacketRTP(m, f, cam.counting(cam.transportStream()))
		default:
			cam.tracks = append(cam.tracks, cameraTrack{track, extras[i]})
			c.OnPacketRTP(m, f, cam.counting(func(p *rtp.Packet) { cam.take(track, p) }))
			c.OnPacketRTCP(m, func(p rtcp.Packet) { cam.report(track, p) })
		}
	}
	if len(cam.tracks) == 0 && cam.ts == nil {
		return cmp.Or(refused, errNoTracks)
	}
	return nil
}

// counting tells the link of a track's packets before take gets them. Nothing repairs a loss.
func (cam *camera) counting(take func(*rtp.Packet)) func(*rtp.Packet) {
	var numbers arrivals
	return func(p *rtp.Packet) {
		if now := time.Now(); numbers.count(cam.udp, now, p.SequenceNumber) > 0 {
			cam.udp.Damage(now)
		}
		take(p)
	}
}

func (cam *camera) take(t *rtpTrack, p *rtp.Packet) {
	cam.mu.Lock()
	defer cam.mu.Unlock()
	if cam.to == nil {
		return
	}
	if err := contain(func() error { return t.take(time.Since(cam.began), p, false) }); err != nil {
		cam.fail(err)
	}
}

func (cam *camera) report(t *rtpTrack, p rtcp.Packet) {
	cam.udp.Answer()
	cam.mu.Lock()
	defer cam.mu.Unlock()
	if r, ok := p.(*rtcp.SenderReport); ok {
		t.report = r
	}
}

// transportStream returns what takes its RTP packets, whose payloads are whole packets of it (RFC 2250, section 2).
func (cam *camera) transportStream() func(*rtp.Packet) {
	var numbers sequence
	var w *io.PipeWriter
	cam.ts, w = io.Pipe()
	return func(p *rtp.Packet) {
		cam.mu.Lock()
		to := cam.to
		cam.mu.Unlock()
		if lose(to, numbers.missing(p.SequenceNumber)); to != nil && len(p.Payload) > 0 {
			_, _ = w.Write(p.Payload) // a reader that has stopped has said why
		}
	}
}

// begin connects the tracks to a sink.
func (cam *camera) begin(to media.Sink) error {
	cam.mu.Lock()
	defer cam.mu.Unlock()
	for _, w := range cam.early {
		warn(to, w)
	}
	live := media.NewLive(to)
	for _, t := range cam.tracks {
		s := live.Add()
		s.SetLanguage(t.language)
		if err := t.begin(s, to); err != nil {
			return err
		}
		s.Preset(t.parameters)
	}
	if cam.to, cam.began = to, time.Now(); cam.ts != nil {
		cam.reading.Go(func() {
			cam.fail(contain(func() error { return media.ReadTS(cam.ts, to) }))
			_ = cam.ts.Close() // it cannot fail
		})
	}
	return nil
}

// end waits until the sink is no longer used. Call it when the client is closed.
func (cam *camera) end() {
	if cam.ts != nil {
		_ = cam.ts.Close() // it cannot fail
	}
	cam.reading.Wait()
}
