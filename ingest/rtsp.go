package ingest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluenviron/gortsplib/v5"
	"github.com/bluenviron/gortsplib/v5/pkg/base"
	"github.com/bluenviron/gortsplib/v5/pkg/description"
	"github.com/bluenviron/gortsplib/v5/pkg/liberrors"
	"github.com/bluenviron/gortsplib/v5/pkg/sdpunmarshaler"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/media"
)

var (
	errRedirect = errors.New("the camera redirects to another host, which would get the password: configure that address instead")
	errNoTracks = errors.New("the camera sends nothing that can be carried: set it to H.264 or H.265, and AAC or Opus")
)

// maxCameraTracks bounds the tracks that are taken from a camera.
const maxCameraTracks = 8

// pullRTSP plays a camera over TCP, which loses nothing and passes firewalls. It calls open when the camera has agreed.
func (s *Server) pullRTSP(ctx context.Context, src *source, open func() (*encoder, error)) error {
	u, err := base.ParseURL(src.url.String())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	cam := new(camera)
	c := &gortsplib.Client{
		Scheme: u.Scheme, Host: u.Host, Protocol: new(gortsplib.ProtocolTCP), UserAgent: "moqmesh-ingest",
		ReadTimeout: pullTimeout, WriteTimeout: pullTimeout, TLSConfig: s.sourceTLS(src),
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			if host, _, _ := net.SplitHostPort(addr); !strings.EqualFold(host, src.url.Hostname()) {
				return nil, errRedirect
			}
			return new(net.Dialer).DialContext(ctx, network, addr)
		},
		OnResponse: func(r *base.Response) { r.Body = cam.repair(r.Body) },
		// Without these the library writes to the standard logger. Each track counts its own losses.
		OnPacketsLost: func(uint64) {}, OnTransportSwitch: func(error) {}, OnDecodeError: func(error) { cam.warn(warnPacket) },
	}
	if err := c.Start(); err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, c.Close)()
	starting := time.AfterFunc(3*handshakeTimeout, func() { cancel(errIdle) }) // redirects can go in a circle
	defer starting.Stop()
	err = cam.setup(c, u, cancel)
	if err == nil {
		var e *encoder
		if e, err = open(); err == nil {
			err = cam.begin(e)
		}
	}
	if err == nil {
		_, err = c.Play(nil)
	}
	if err == nil {
		starting.Stop()
		err = c.Wait()
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if status, ok := errors.AsType[liberrors.ErrClientBadStatusCode](err); ok {
		if status.Code == base.StatusUnauthorized || status.Code == base.StatusForbidden {
			return errPassword
		}
		return fmt.Errorf("the camera answers with status %d %s", status.Code, base.StatusMessages[status.Code])
	}
	return err
}

// camera is what one RTSP session brings.
type camera struct {
	tracks []cameraTrack

	mu    sync.Mutex // guards what follows, and the tracks once they play
	to    media.Sink // nil until begin
	early []media.Warning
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

// repair removes the media that the library cannot read from a description (RFC 8866): one would spoil all.
func (cam *camera) repair(body []byte) []byte {
	const mark = "\nm="
	sections := bytes.Split(body, []byte(mark))
	kept := sections[:1:1]
	for _, section := range sections[1:] {
		alone, err := sdpunmarshaler.Unmarshal(slices.Concat([]byte("v=0\r\ns=-\r\nt=0 0\r"+mark), section, []byte("\n")))
		if err == nil {
			err = new(description.Session).Unmarshal2(alone)
		}
		if err != nil {
			cam.warn(media.Warning{Kind: media.WarnTrack, Reason: "the camera's description of a track cannot be read", Advice: "choose another codec for it"})
			continue
		}
		kept = append(kept, section)
	}
	if len(kept) == len(sections) {
		return body
	}
	return append(bytes.Join(kept, []byte(mark)), '\n')
}

// setup asks for the tracks that can be carried. fail is told what ends them.
func (cam *camera) setup(c *gortsplib.Client, u *base.URL, fail func(error)) error {
	desc, _, err := c.Describe(u)
	if err != nil {
		return err
	}
	for _, m := range desc.Medias {
		if m.IsBackChannel || m.Type == description.MediaTypeApplication { // its loudspeaker, and events of ONVIF
			continue
		}
		f, track := chooseFormat(m.Formats)
		if track == nil || len(cam.tracks) == maxCameraTracks {
			cam.warn(media.Warning{
				Kind: media.WarnTrack, Reason: "a track of the camera is not carried: " + reflect.TypeOf(m.Formats[0]).Elem().Name(),
				Advice: "set the camera to H.264 or H.265, and AAC or Opus, with 8 tracks at most",
			})
			continue
		}
		if _, err := c.Setup(desc.BaseURL, m, 0, 0); err != nil {
			return err
		}
		cam.tracks = append(cam.tracks, track)
		var numbers sequence
		c.OnPacketRTP(m, f, func(p *rtp.Packet) {
			pts, ok := c.PacketPTS(m, p)
			cam.mu.Lock()
			defer cam.mu.Unlock()
			if !ok || cam.to == nil { // before its first key frame
				return
			}
			missing := numbers.missing(p.SequenceNumber)
			lose(cam.to, missing)
			rate := int64(f.ClockRate())
			if err := contain(func() error {
				return track.take(pts/rate*media.LiveClock+pts%rate*media.LiveClock/rate, p, missing > 0)
			}); err != nil {
				fail(err)
			}
		})
	}
	if len(cam.tracks) == 0 {
		return errNoTracks
	}
	return nil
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
		if err := t.begin(live.Add(), to); err != nil {
			return err
		}
	}
	cam.to = to
	return nil
}
