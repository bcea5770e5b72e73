package ingest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bluenviron/gortsplib/v5"
	"github.com/bluenviron/gortsplib/v5/pkg/base"
	"github.com/bluenviron/gortsplib/v5/pkg/liberrors"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/media"
)

var (
	errRedirect  = errors.New("the camera redirects to another host, which would get the password: configure that address instead")
	errTransport = errors.New("the camera refuses the transport: enable RTP over TCP or unicast UDP in it")
	errNoUDP     = errors.New("nothing arrives from the camera over UDP: check firewalls and NAT on the way, or use TCP")
)

// pullRTSP plays a camera. It calls open when the camera has agreed.
func (s *Server) pullRTSP(ctx context.Context, src *source, open func() (*encoder, error)) error {
	return playRTSP(ctx, src, s.sourceTLS(src), func() (media.Sink, error) { return open() })
}

// playRTSP prefers TCP, which loses nothing and passes firewalls. What is to be encrypted never goes over UDP.
func playRTSP(ctx context.Context, src *source, trust *tls.Config, open func() (media.Sink, error)) error {
	if src.transport != "udp" {
		err := playOver(ctx, gortsplib.ProtocolTCP, src, trust, open)
		if !errors.Is(err, errTransport) || src.transport == "tcp" || src.url.Scheme == "rtsps" {
			return err
		}
	}
	return playOver(ctx, gortsplib.ProtocolUDP, src, trust, open)
}

// transportSource is where a camera says that its packets come from (RFC 2326, section 12.39). The library would send there.
var transportSource = regexp.MustCompile(`(?i)(^|;)\s*source=[^;]*`)

func playOver(ctx context.Context, protocol gortsplib.Protocol, src *source, trust *tls.Config, open func() (media.Sink, error)) error {
	u, err := base.ParseURL(src.url.String())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	cam, login := &camera{fail: cancel}, &digest{user: src.url.User, refusal: errPassword}
	defer cam.end()
	if protocol == gortsplib.ProtocolUDP {
		cam.udp = new(gauge.Datagrams)
	}
	var tcp atomic.Pointer[gauge.TCP] // the last connection, after any redirect
	c := &gortsplib.Client{
		Scheme: u.Scheme, Host: u.Host, Protocol: &protocol, UserAgent: "moqmesh-ingest", AnyPortEnable: true,
		ReadTimeout: pullTimeout, InitialUDPReadTimeout: pullTimeout, WriteTimeout: pullTimeout, TLSConfig: trust,
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			if host, _, _ := net.SplitHostPort(addr); !strings.EqualFold(host, src.url.Hostname()) {
				return nil, errRedirect
			}
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			tcp.Store(gaugeFramed(conn, rtspFraming(u)))
			return tcp.Load(), nil
		},
		ListenPacket: func(network, addr string) (net.PacketConn, error) {
			conn, err := new(net.ListenConfig).ListenPacket(ctx, network, addr)
			if udp, ok := conn.(*net.UDPConn); ok {
				_ = udp.SetReadBuffer(4 << 20) // a key frame comes at once; the library's own setting fails where the system allows less
			}
			return conn, err
		},
		OnRequest: login.sign,
		OnResponse: func(r *base.Response) {
			if login.hear(r); len(r.Body) > 0 {
				r.Body = cam.described(r.Body)
			}
			for i, t := range r.Header["Transport"] {
				r.Header["Transport"][i] = transportSource.ReplaceAllString(t, "")
			}
		},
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
	if err = cam.setup(c, u); refusesTransport(err) {
		return errTransport
	}
	if err == nil {
		var to media.Sink
		if to, err = open(); err == nil {
			arrivesOver(to, cam.link(tcp.Load()))
			err = cam.begin(to)
		}
	}
	if err == nil {
		_, err = c.Play(nil)
	}
	if err == nil {
		starting.Stop()
		err = c.Wait()
	}
	if c.Close(); ctx.Err() != nil { // the client no longer uses login
		return context.Cause(ctx)
	}
	return explainRTSP(err, login.refusal)
}

func rtspFraming(u *base.URL) gauge.Framing {
	if u.Scheme == "rtsps" {
		return gauge.TLSRecords()
	}
	return gauge.Interleaved()
}

// link returns what the camera's media arrives over, given its connection for RTSP.
func (cam *camera) link(tcp *gauge.TCP) gauge.Link {
	if cam.udp != nil {
		return cam.udp
	}
	return tcp
}

func refusesTransport(err error) bool {
	status, _ := errors.AsType[liberrors.ErrClientBadStatusCode](err)
	return status.Code == base.StatusUnsupportedTransport ||
		errors.Is(err, liberrors.ErrClientServerRequestedUDP{}) || errors.Is(err, liberrors.ErrClientServerRequestedTCP{})
}

// explainRTSP says what an error of the library means. refusal is the reason for a login that has failed.
func explainRTSP(err, refusal error) error {
	status, answered := errors.AsType[liberrors.ErrClientBadStatusCode](err)
	switch {
	case status.Code == base.StatusUnauthorized, errors.As(err, new(liberrors.ErrClientAuthSetup)):
		return refusal
	case status.Code == base.StatusForbidden:
		return errPassword
	case answered:
		return fmt.Errorf("the camera answers with status %d %s", status.Code, base.StatusMessages[status.Code])
	case errors.Is(err, liberrors.ErrClientUDPTimeout{}):
		return errNoUDP
	}
	return err
}
