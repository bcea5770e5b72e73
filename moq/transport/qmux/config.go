package qmux

import (
	"net"
	"time"

	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

// Pipe is a reliable, ordered channel of messages. A Conn uses one goroutine to read and one to
// write.
type Pipe interface {
	// ReadMessage returns the next message, which is valid until the next call. If the peer closed
	// the channel with a MoQ code, the error is a *core.CloseError.
	ReadMessage() ([]byte, error)
	// WriteMessage sends p and does not keep it.
	WriteMessage(p []byte) error
	// Close closes the channel, tells the peer why if possible, and unblocks the other methods. It
	// returns within two seconds, whatever the peer does.
	Close(cause error) error
}

// Config configures one side of a connection. The zero value is a legacy server. Zero fields have
// the stated defaults.
type Config struct {
	// Version is the negotiated framing.
	Version wire.Version
	// Client: we opened the connection. This determines our stream ids.
	Client bool

	// Protocols are the ALPNs to negotiate in band, best first; the server's order decides. Nil:
	// the channel has already negotiated. For byte streams, from qmux-01 on.
	Protocols []string

	// MaxStreams and MaxUniStreams limit how many streams of each kind the peer can have open. Zero
	// means 100, or 1000 in the legacy framing, whose peers know no limit.
	MaxStreams, MaxUniStreams int
	// ConnWindow limits the stream data of the connection that was received but not read, in bytes.
	// Zero means 1 MiB, or 4 MiB in the legacy framing.
	ConnWindow int
	// StreamWindow is the same for one stream. Zero means 256 KiB. The legacy framing has only
	// ConnWindow.
	StreamWindow int
	// QueueBytes limits the stream data that is queued but not sent. Zero means 1 MiB.
	QueueBytes int

	// IdleTimeout closes a connection when nothing has arrived for this time; the smaller value of
	// both sides applies. Zero means 30 s. From qmux-01 on.
	IdleTimeout time.Duration
	// HandshakeTimeout is how long the peer's transport parameters may take.
	// Zero means 10 s. From qmux-00 on.
	HandshakeTimeout time.Duration
	// PingInterval is the time between two pings, which measure the round trip
	// and keep the peer from timing out. Zero means 5 s. From qmux-01 on.
	PingInterval time.Duration

	// LocalAddr and RemoteAddr are returned by the methods of that name.
	LocalAddr, RemoteAddr net.Addr
}

const (
	defaultStreams       = 100
	defaultLegacyStreams = 1000
	defaultConnWindow    = 1 << 20
	defaultLegacyWindow  = 4 << 20
	defaultStreamWindow  = 256 << 10
	defaultQueueBytes    = 1 << 20
	defaultIdle          = 30 * time.Second
	defaultHandshake     = 10 * time.Second
	defaultPing          = 5 * time.Second
)

func (c Config) withDefaults() Config {
	streams, window := defaultStreams, defaultConnWindow
	if c.Version == wire.Legacy {
		streams, window = defaultLegacyStreams, defaultLegacyWindow
	}
	setDefault(&c.MaxStreams, streams)
	setDefault(&c.MaxUniStreams, streams)
	setDefault(&c.ConnWindow, window)
	setDefault(&c.StreamWindow, defaultStreamWindow)
	setDefault(&c.QueueBytes, defaultQueueBytes)
	setDefault(&c.IdleTimeout, defaultIdle)
	setDefault(&c.HandshakeTimeout, defaultHandshake)
	setDefault(&c.PingInterval, defaultPing)
	if c.Version == wire.Legacy {
		c.StreamWindow = c.ConnWindow
	}
	return c
}

func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// parameters are what we grant and announce.
func (c Config) parameters() wire.Parameters {
	p := wire.Parameters{
		MaxData:                 uint64(c.ConnWindow),
		MaxStreamDataBidiLocal:  uint64(c.StreamWindow),
		MaxStreamDataBidiRemote: uint64(c.StreamWindow),
		MaxStreamDataUni:        uint64(c.StreamWindow),
		MaxStreamsBidi:          uint64(c.MaxStreams),
		MaxStreamsUni:           uint64(c.MaxUniStreams),
	}
	if c.Version.Records() {
		p.MaxIdleTimeout = c.IdleTimeout
		p.MaxDatagramFrame = wire.MaxRecord
		p.MaxRecord = wire.MaxRecord
		p.ApplicationProtocols = c.Protocols
	}
	return p
}
