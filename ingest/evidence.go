package ingest

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/bluenviron/gortsplib/v5/pkg/liberrors"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/media"
)

// measure makes a series of a broadcast that a relay has accepted, if there is a control API to take it.
func (s *Server) measure(b *broadcast) {
	if s.measures {
		s.inputs.Add(&b.input, path.Join(b.root, b.name))
	}
}

// pollInputs reads the state of the encoders' connections until ctx ends.
func (s *Server) pollInputs(ctx context.Context) error {
	for range timing.Ticks(ctx, gauge.PollInterval) {
		s.inputs.Poll(time.Now())
	}
	return nil
}

// arrivesOver names the connection of a sink, if that is an encoder. Call it before the first sample.
func arrivesOver(to media.Sink, link gauge.Link) {
	if e, ok := to.(*encoder); ok {
		_ = e.with(func(*media.Writer) error { // one that has been replaced learns that from its first sample
			e.b.input.Connect(time.Now(), link, e.describe)
			return nil
		})
	}
}

// timeouts are the errors with which a connection ends when nothing arrives on it.
var timeouts = []error{
	os.ErrDeadlineExceeded, syscall.ETIMEDOUT, syscall.EHOSTUNREACH, syscall.ENETUNREACH,
	errIdle, errSilent, errNoUDP, liberrors.ErrClientTCPTimeout{},
}

// endedWith notes the error that has ended the encoder's connection. Only [receiveSRT] ends without one, at a timeout.
// If the ingest has ended it, as it does when the broadcast is refused or unwatched, the series ends without a word against
// the encoder.
func (e *encoder) endedWith(err error) {
	refused := e.b.up.b.Err() != nil // RTMP is then interrupted by a deadline, which looks like a timeout
	if refused || errors.Is(err, context.Canceled) || errors.Is(err, net.ErrClosed) || errors.Is(err, errUnwatched) {
		_ = e.with(func(*media.Writer) error { // the series of one that has been replaced goes on
			e.b.input.Rest(time.Now())
			return nil
		})
	}
	e.timedOut.Store(err == nil || slices.ContainsFunc(timeouts, func(timeout error) bool { return errors.Is(err, timeout) }))
}

// describe returns what accounts may know about the encoder.
func (e *encoder) describe() *evidence.Encoder {
	e.b.mu.Lock()
	d := &evidence.Encoder{Protocol: e.kind, Tracks: e.meter.formats(), KeyIntervalS: e.meter.keyInterval().Seconds()}
	e.b.mu.Unlock()
	if d.Protocol == "rtsps" {
		d.Protocol = "rtsp"
	}
	d.Tracks = d.Tracks[:min(len(d.Tracks), evidence.MaxTracks)]
	warnings := e.warnings.List()
	for _, w := range warnings[:min(len(warnings), evidence.MaxWarnings)] {
		d.Warnings = append(d.Warnings, evidence.EncoderWarning{Kind: w.Kind, Reason: shorten(w.Reason), Advice: shorten(w.Advice), Count: w.Count})
	}
	return d
}

func shorten(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), evidence.MaxText)], "")
}

// gaugedListener measures the connections below TLS.
type gaugedListener struct{ net.Listener }

func (l gaugedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return gaugeFramed(conn, gauge.TLSRecords()), nil
}

func gaugeFramed(conn net.Conn, f gauge.Framing) *gauge.TCP {
	link := gauge.NewTCP(conn)
	link.SetFraming(f)
	return link
}

// gaugeRTMP returns the connection to read from, and its link. plain says that the link still needs the framing of RTMP.
func gaugeRTMP(conn net.Conn) (from net.Conn, link *gauge.TCP, plain bool) {
	if secured, ok := conn.(*tls.Conn); ok {
		if link, ok := secured.NetConn().(*gauge.TCP); ok {
			return conn, link, false
		}
	}
	link = gauge.NewTCP(conn)
	return link, link, true
}
