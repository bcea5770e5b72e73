package testsend

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path"
	"strconv"
	"sync"
	"testing"

	"github.com/bluenviron/gortsplib/v5/pkg/base"
	"github.com/bluenviron/gortsplib/v5/pkg/conn"
	"github.com/bluenviron/gortsplib/v5/pkg/headers"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

// Camera is an RTSP server with one stream.
type Camera struct {
	Media []Media
	// Play runs for each client, with a track for each of Media, until ctx says that the client has left. When it returns, the
	// camera hangs up.
	Play func(ctx context.Context, tracks []*Track)

	TLS     *tls.Config // nil = none
	OnlyUDP bool
	// Challenge returns the WWW-Authenticate header for a request, or "" to let it in; nil = all are let in.
	Challenge func(method, authorization string) string
}

// Media is a track of a [Camera].
type Media struct {
	testpack.RTP
	Parameters string // follow the usual ones in a=fmtp; AAC needs ";config=1188" for mono, or ";config=1190" for stereo
	Language   string
	Refuse     int // the status for SETUP; 0 = it is accepted
}

var descriptions = map[testpack.Codec]string{
	testpack.H264:   "video 0 RTP/AVP 96\r\na=rtpmap:96 H264/90000\r\na=fmtp:96 packetization-mode=1",
	testpack.H265:   "video 0 RTP/AVP 96\r\na=rtpmap:96 H265/90000\r\na=fmtp:96 profile-id=1",
	testpack.AAC:    "audio 0 RTP/AVP 96\r\na=rtpmap:96 mpeg4-generic/48000\r\na=fmtp:96 mode=AAC-hbr;sizelength=13;indexlength=3;indexdeltalength=3",
	testpack.Opus:   "audio 0 RTP/AVP 96\r\na=rtpmap:96 opus/48000/2\r\na=fmtp:96 sprop-stereo=1",
	testpack.MPEGTS: "video 0 RTP/AVP 33\r\na=rtpmap:33 MP2T/90000",
}

// Start serves until the test ends, and returns HOST:PORT.
func (c Camera) Start(t testing.TB) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	udp, err := net.ListenUDP("udp", &net.UDPAddr{IP: loopback})
	if err != nil {
		t.Fatal(err)
	}
	if c.TLS != nil {
		l = tls.NewListener(l, c.TLS)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() {
		_, _ = l.Close(), udp.Close()
		serving.Wait()
	})
	serving.Go(func() {
		for {
			tcp, err := l.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { (&session{Camera: c, tcp: tcp, udp: udp}).serve(t.Context()) })
		}
	})
	return l.Addr().String()
}

var loopback = net.IPv4(127, 0, 0, 1)

// session is one client of a camera.
type session struct {
	Camera
	tcp    net.Conn
	udp    *net.UDPConn
	tracks []*Track
}

func (s *session) serve(ctx context.Context) {
	var playing sync.WaitGroup
	defer playing.Wait()
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	context.AfterFunc(ctx, func() { _ = s.tcp.Close() })
	for i, m := range s.Media {
		s.tracks = append(s.tracks, &Track{packer: m.RTP, ssrc: uint32(i + 1)})
	}
	for c := conn.NewConn(bufio.NewReader(s.tcp), s.tcp); ; {
		message, err := c.Read()
		if err != nil {
			return
		}
		req, ok := message.(*base.Request)
		if !ok {
			continue
		}
		res := s.answer(req)
		if c.WriteResponse(res) == nil && req.Method == base.Play && res.StatusCode == base.StatusOK {
			playing.Go(func() {
				defer hangUp()
				s.Play(ctx, s.tracks)
			})
		}
	}
}

func (s *session) answer(req *base.Request) *base.Response {
	res := &base.Response{StatusCode: base.StatusOK, Header: base.Header{"CSeq": req.Header["CSeq"]}}
	if s.Challenge != nil {
		if challenge := s.Challenge(string(req.Method), append(req.Header["Authorization"], "")[0]); challenge != "" {
			res.StatusCode, res.Header["WWW-Authenticate"] = base.StatusUnauthorized, base.HeaderValue{challenge}
			return res
		}
	}
	switch req.Method {
	case base.Describe:
		res.Header["Content-Type"], res.Body = base.HeaderValue{"application/sdp"}, []byte("v=0\r\ns=-\r\nt=0 0\r\n")
		for i, m := range s.Media {
			if res.Body = fmt.Appendf(res.Body, "m=%s%s\r\na=control:%d\r\n", descriptions[m.Codec], m.Parameters, i); m.Language != "" {
				res.Body = fmt.Appendf(res.Body, "a=lang:%s\r\n", m.Language)
			}
		}
	case base.Setup:
		res.StatusCode = s.setup(req, res.Header)
	}
	return res
}

func (s *session) setup(req *base.Request, answer base.Header) base.StatusCode {
	var h headers.Transport
	i, err := strconv.Atoi(path.Base(req.URL.Path))
	switch {
	case err != nil || i >= len(s.Media) || h.Unmarshal(req.Header["Transport"]) != nil:
		return base.StatusBadRequest
	case s.Media[i].Refuse != 0:
		return base.StatusCode(s.Media[i].Refuse)
	case h.Protocol == headers.TransportProtocolUDP:
		port := s.udp.LocalAddr().(*net.UDPAddr).Port
		h.ServerPorts = &[2]int{port, port}
	case s.OnlyUDP:
		return base.StatusUnsupportedTransport
	}
	send := func(channel int, marshal func() ([]byte, error)) error {
		b, err := marshal()
		switch {
		case err != nil:
		case h.Protocol == headers.TransportProtocolUDP:
			_, err = s.udp.WriteTo(b, &net.UDPAddr{IP: loopback, Port: h.ClientPorts[channel]})
		default:
			_, err = s.tcp.Write(append([]byte{'$', byte(h.InterleavedIDs[channel]), byte(len(b) >> 8), byte(len(b))}, b...))
		}
		return err
	}
	s.tracks[i].rtp = func(p *rtp.Packet) error { return send(0, p.Marshal) }
	s.tracks[i].rtcp = func(p rtcp.Packet) error { return send(1, p.Marshal) }
	answer["Transport"], answer["Session"] = h.Marshal(), base.HeaderValue{"1"}
	return base.StatusOK
}
