package ingest

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"time"

	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/message"
	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
)

// srtCaller reads the options in srt://HOST:PORT?streamid=…&passphrase=…&latency=MILLISECONDS.
func srtCaller(u *url.URL) (srt.Config, error) {
	cfg := srt.DefaultConfig()
	cfg.PeerIdleTimeout = pullTimeout
	cfg.Logger = srtEvents
	query := u.RawQuery
	if u.Fragment != "" { // a stream id may begin with #
		query += "%23" + u.EscapedFragment()
	}
	if u.Port() == "" || cfg.UnmarshalQuery(query) != nil || cfg.Validate() != nil {
		return cfg, errors.New("want srt://HOST:PORT, with a streamid of up to 512 bytes and a passphrase of 10 to 80 if it needs them")
	}
	return cfg, nil
}

// pullSRT calls an encoder or server that listens. It calls open when that has answered.
func pullSRT(ctx context.Context, src *source, open func() (*encoder, error)) error {
	cfg, err := srtCaller(src.url)
	if err != nil {
		return err
	}
	conn, err := srt.Dial("srt", src.String(), cfg)
	if err != nil {
		return err
	}
	defer conn.Close()
	e, err := open()
	if err != nil {
		return err
	}
	return receiveSRT(ctx, conn, e)
}

// limitedConn reads what an RTMP server sends within the limits that hold for encoders.
type limitedConn struct {
	net.Conn
	limiter *rtmpchunk.Limiter
}

func (c *limitedConn) Read(p []byte) (int, error) { return c.limiter.Read(p) }

// pullRTMP plays a stream of a server. It calls open when media comes.
func (s *Server) pullRTMP(ctx context.Context, src *source, open func() (*encoder, error)) error {
	ctx, cancel := context.WithCancel(ctx) // closes the connections: logging in takes three
	defer cancel()
	var conn *limitedConn
	var link *gauge.TCP
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		tcp, err := (&net.Dialer{Timeout: pullTimeout}).DialContext(ctx, network, src.String())
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { cut(tcp) })
		link = gauge.NewTCP(tcp)
		if src.url.Scheme == "rtmps" {
			secured := tls.Client(link, s.sourceTLS(src))
			conn = &limitedConn{secured, rtmpchunk.NewLimiter(secured)}
			link.SetFraming(gauge.TLSRecords())
		} else {
			conn = &limitedConn{link, rtmpchunk.NewLimiter(link)}
			link.SetFraming(gauge.Parser(conn.limiter.Between))
		}
		return conn, conn.SetDeadline(time.Now().Add(handshakeTimeout))
	}
	u := *src.url
	c := &gortmplib.Client{URL: &u, DialContext: dial}
	if u.Scheme == "rtmps" {
		c.DialTLSContext = dial
	}
	if err := c.Initialize(ctx); err != nil {
		if text := err.Error(); text == "authentication error" || text == "credentials are required" { // the library has no error values
			return errPassword
		}
		return handshakeError(err)
	}
	conn.limiter.Publishing = true
	// Servers agree to play a stream that they do not have, and then hang up.
	first, firstErr := c.Read()
	for firstErr == nil && (conn.limiter.Whole == nil || !conn.limiter.Whole.IsMedia()) {
		first, firstErr = c.Read()
	}
	if firstErr != nil && conn.limiter.Whole == nil {
		return firstErr
	}
	e, err := open()
	if err != nil {
		return err
	}
	arrivesOver(e, link)
	begun := false
	return receiveRTMP(func() (message.Message, error) {
		if begun {
			return c.Read()
		}
		begun = true
		return first, firstErr
	}, conn.limiter, e, func() { _ = conn.SetDeadline(time.Now().Add(pullTimeout)) })
}

// sourceTLS trusts the source's fingerprint, or else the authorities of tls.root or the system. The settings tls.fingerprint and
// tls.insecure are for relays.
func (s *Server) sourceTLS(src *source) *tls.Config {
	c := s.webTLS.Clone()
	if src.pinned != nil {
		c = src.pinned.TLS()
	}
	c.ServerName = src.url.Hostname()
	return c
}
