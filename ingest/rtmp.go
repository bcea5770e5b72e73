package ingest

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/abema/go-mp4"
	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/message"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/media"
)

func (s *Server) serveRTMP(ctx context.Context, l net.Listener) error {
	var conns sync.WaitGroup
	defer conns.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	for failures := 0; ; {
		conn, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil { // such as too many open files
			failures++
			s.log.Warn("connection not accepted", "kind", "rtmp", "err", err)
			time.Sleep(backoff.After(failures, 10*time.Millisecond, time.Second))
			continue
		}
		failures = 0
		if !s.serve(&conns, rtmpKind(conn), conn.RemoteAddr(), func() error { return s.takeRTMP(ctx, conn) }) {
			conn.Close()
		}
	}
}

func rtmpKind(conn net.Conn) string {
	if _, ok := conn.(*tls.Conn); ok {
		return "rtmps"
	}
	return "rtmp"
}

// cut closes a connection at once. TLS would wait to send its last alert.
func cut(conn net.Conn) {
	if c, ok := conn.(*tls.Conn); ok {
		conn = c.NetConn()
	}
	_ = conn.Close()
}

// takeRTMP serves one encoder.
func (s *Server) takeRTMP(ctx context.Context, conn net.Conn) error {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { cut(conn) })()
	conn.SetDeadline(time.Now().Add(2 * handshakeTimeout))
	c, err := acceptRTMP(conn, conn)
	if err != nil {
		return err
	}
	if !c.Publish {
		return errors.Join(errors.New("players get nothing here, only at the relay"), c.RejectAction())
	}
	name, token := streamKey(c.URL)
	e, err := s.open(ctx, name, token, queryCost(c.URL.Query()), conn.RemoteAddr(), func() { cut(conn) })
	if err != nil {
		defer linger(conn)
		return errors.Join(err, c.reject(err))
	}
	defer s.leave(e)
	if err := c.AcceptAction(); err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	s.publishes(e, rtmpKind(conn), conn.RemoteAddr())
	err = c.receive(e, func() { conn.SetDeadline(time.Now().Add(idleTimeout)) })
	if errors.Is(err, errFinished) {
		var closing sync.WaitGroup
		closing.Go(func() { linger(conn) })
		s.finish(e)
		closing.Wait()
		return nil
	}
	return e.why(err)
}

// lingerTime is how long an encoder has to close its connection.
const lingerTime = 2 * time.Second

// linger lets the peer close first. GStreamer takes it for an error if we do, and drops what it has not read.
func linger(conn net.Conn) {
	_ = conn.SetDeadline(time.Now().Add(lingerTime)) // it fails on a connection that is closed
	_, _ = io.Copy(io.Discard, conn)                 // however it ends
	_ = conn.Close()
}

// publishStream is message stream 1, on which an encoder publishes. The library writes the number in the wrong byte order.
const publishStream = 1 << 24

// rtmpConn is the connection of an encoder.
type rtmpConn struct {
	gortmplib.ServerConn
	limiter *chunkLimiter
}

// acceptRTMP reads up to the command that says what a client wants.
func acceptRTMP(r io.Reader, w io.Writer) (*rtmpConn, error) {
	c := &rtmpConn{limiter: newChunkLimiter(r)}
	c.RW = struct {
		io.Reader
		io.Writer
	}{c.limiter, w}
	err := c.Initialize()
	if err == nil {
		err = c.AcceptConn()
	}
	if err != nil {
		return nil, handshakeError(err)
	}
	return c, nil
}

// receive delivers what an accepted encoder sends. It calls alive before each message.
func (c *rtmpConn) receive(to media.Sink, alive func()) error {
	c.limiter.publishing = true
	return receiveRTMP(c.Read, c.limiter, to, alive)
}

// receiveRTMP delivers the messages of an encoder or server.
func receiveRTMP(read func() (message.Message, error), l *chunkLimiter, to media.Sink, alive func()) error {
	in := newRTMP(to)
	for {
		alive()
		msg, err := read()
		switch {
		case err == nil:
			if err := in.take(0, msg); err != nil {
				return err
			}
		case err.Error() == multitrackMetadata:
		case !l.skippable(err):
			return err
		case strings.HasPrefix(err.Error(), "unsupported video codec"):
			warn(to, warnVideoCodec)
		case strings.HasPrefix(err.Error(), "unsupported audio codec"):
			warn(to, warnAudioCodec)
		default:
			warn(to, warnMessage)
		}
	}
}

// multitrackMetadata is how the library, which has no error values, rejects the colour information of a second video track. It
// has consumed the message by then.
const multitrackMetadata = "unsupported video multitrack packet type: 4"

// reject tells an encoder why it may not publish: most show the description.
func (c *rtmpConn) reject(err error) error {
	status, text := refusal(err)
	code := "NetStream.Publish.Unauthorized"
	if status == http.StatusConflict {
		code = "NetStream.Publish.BadName"
	}
	return c.Write(&message.CommandAMF0{
		ChunkStreamID: 5, MessageStreamID: publishStream, Name: "onStatus",
		Arguments: []any{nil, amf0.Object{{Key: "level", Value: "error"}, {Key: "code", Value: code}, {Key: "description", Value: text}}},
	})
}

// handshakeError leaves out the URL or command that the library quotes: either may hold a token.
func handshakeError(err error) error {
	if _, ok := errors.AsType[*url.Error](err); ok {
		err = errors.New("the server's address and the stream key make no URL")
	} else if strings.Contains(err.Error(), " command: ") {
		err = errors.New("invalid connect command")
	}
	return fmt.Errorf("handshake: %w", err)
}

// streamKey reads rtmp://host/app/name?token=…: what stands behind the application is the name, or that itself where nothing
// does.
func streamKey(u *url.URL) (name, token string) {
	path := strings.Trim(u.Path, "/")
	if _, rest, ok := strings.Cut(path, "/"); ok {
		path = rest
	}
	return path, queryToken(u.Query())
}

// queryToken finds a token under the names that encoders and other servers use.
func queryToken(q url.Values) string { return cmp.Or(q.Get("token"), q.Get("jwt"), q.Get("pass")) }

var (
	warnVideoCodec = media.Warning{Kind: media.WarnTrack, Reason: "unsupported video codec", Advice: "use H.264, H.265, AV1 or VP9"}
	warnAudioCodec = media.Warning{Kind: media.WarnTrack, Reason: "unsupported audio codec or parameters", Advice: "use AAC, Opus or MP3"}
	warnMessage    = media.Warning{Kind: media.WarnDamaged, Reason: "an RTMP message cannot be read and is skipped", Advice: "if picture or sound suffer, send H.264 and AAC, or use SRT"}
)

// rtmp is what one encoder sends, by track.
type rtmp struct {
	to     media.Sink
	live   *media.Live
	video  map[uint8]*media.Stream
	codecs map[uint8]media.VideoCodec
	audio  map[uint8]*media.Stream
}

func newRTMP(to media.Sink) *rtmp {
	return &rtmp{to, media.NewLive(to), make(map[uint8]*media.Stream), make(map[uint8]media.VideoCodec), make(map[uint8]*media.Stream)}
}

// at converts to the units in which media takes times.
func at(d time.Duration) int64 {
	return int64(d/time.Second)*media.LiveClock + int64(d%time.Second)*media.LiveClock/int64(time.Second)
}

func (r *rtmp) take(track uint8, msg message.Message) error {
	switch m := msg.(type) {
	case *message.CommandAMF0:
		if m.Name == "deleteStream" {
			return errFinished
		}
	case *message.VideoExMultitrack:
		return r.take(m.TrackID, m.Wrapped)
	case *message.AudioExMultitrack:
		return r.take(m.TrackID, m.Wrapped)

	case *message.Video:
		switch {
		case m.Type == message.VideoTypeConfig && m.AVCConfig != nil:
			return r.avc(track, m.AVCConfig)
		case m.Type == message.VideoTypeConfig && m.HEVCConfig != nil:
			return r.hevc(track, m.HEVCConfig)
		case m.Type == message.VideoTypeAU:
			return r.frame(track, m.DTS, m.PTSDelta, m.AU)
		}
	case *message.VideoExSequenceStart:
		switch {
		case m.AVCConfig != nil:
			return r.avc(track, m.AVCConfig)
		case m.HEVCConfig != nil:
			return r.hevc(track, m.HEVCConfig)
		case m.AV1Config != nil:
			r.setVideo(track, media.AV1)
			return r.frame(track, 0, 0, m.AV1Config.ConfigOBUs)
		case m.VP9Config != nil:
			r.setVideo(track, media.VP9) // each key frame has the parameters
			return nil
		}
		warn(r.to, warnVideoCodec)
	case *message.VideoExCodedFrames:
		return r.frame(track, m.DTS, m.PTSDelta, m.Payload)
	case *message.VideoExFramesX:
		return r.frame(track, m.DTS, 0, m.Payload)

	case *message.Audio:
		switch {
		case m.Codec == message.CodecMPEG1Audio:
			r.stream(r.audio, track).SetMP3()
			return r.packet(track, m.DTS, m.AU)
		case m.Codec != message.CodecMPEG4Audio:
			r.checkAudio(track, errors.ErrUnsupported)
		case m.AACType == message.AudioAACTypeConfig && m.AACConfig != nil:
			r.aac(track, m.AACConfig)
		case m.AACType == message.AudioAACTypeAU:
			return r.packet(track, m.DTS, m.AU)
		}
	case *message.AudioExSequenceStart:
		switch {
		case m.AACConfig != nil:
			r.aac(track, m.AACConfig)
		case m.OpusConfig != nil:
			r.checkAudio(track, r.stream(r.audio, track).SetOpus(int(m.OpusConfig.ChannelCount)))
		default:
			r.checkAudio(track, errors.ErrUnsupported)
		}
	case *message.AudioExCodedFrames:
		return r.packet(track, m.DTS, m.Payload)
	}
	return nil
}

// stream finds or adds a track.
func (r *rtmp) stream(all map[uint8]*media.Stream, track uint8) *media.Stream {
	if all[track] == nil {
		all[track] = r.live.Add()
	}
	return all[track]
}

func (r *rtmp) setVideo(track uint8, codec media.VideoCodec) *media.Stream {
	s := r.stream(r.video, track)
	s.SetVideo(codec)
	r.codecs[track] = codec
	return s
}

func (r *rtmp) avc(track uint8, c *mp4.AVCDecoderConfiguration) error {
	var params [][]byte
	for _, p := range append(c.SequenceParameterSets, c.PictureParameterSets...) {
		params = append(params, p.NALUnit)
	}
	return r.setVideo(track, media.H264).WriteVideo(0, 0, params)
}

func (r *rtmp) hevc(track uint8, c *mp4.HvcC) error {
	var params [][]byte
	for _, array := range c.NaluArrays {
		for _, p := range array.Nalus {
			params = append(params, p.NALUnit)
		}
	}
	return r.setVideo(track, media.H265).WriteVideo(0, 0, params)
}

func (r *rtmp) frame(track uint8, dts, shift time.Duration, frame []byte) error {
	s := r.video[track]
	if s == nil {
		return nil // before its parameters nobody can decode it
	}
	units, err := r.codecs[track].Split(frame)
	if err != nil {
		warn(r.to, warnMessage)
		return nil
	}
	return s.WriteVideo(at(dts+shift), at(dts), units)
}

func (r *rtmp) aac(track uint8, c *mpeg4audio.AudioSpecificConfig) {
	config, err := c.Marshal()
	if err == nil {
		err = r.stream(r.audio, track).SetAAC(config)
	}
	r.checkAudio(track, err)
}

// checkAudio leaves out an audio track whose format has an error, until it gets another.
func (r *rtmp) checkAudio(track uint8, err error) {
	if err != nil {
		warn(r.to, warnAudioCodec)
		r.live.Remove(r.audio[track])
		delete(r.audio, track)
	}
}

func (r *rtmp) packet(track uint8, dts time.Duration, payload []byte) error {
	if s := r.audio[track]; s != nil {
		return s.WriteAudio(at(dts), payload)
	}
	return nil
}
