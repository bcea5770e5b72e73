package relay

import (
	"cmp"
	"log/slog"
	"net"
	"os"
	"runtime"
	"strings"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/qlog"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/quicbuild"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
)

func (r *Relay) listenQUIC(cfg *conf.Relay) error {
	if cfg.Listen.Bind == "" {
		return nil
	}
	pc, err := net.ListenPacket("udp", string(cfg.Listen.Bind))
	if err != nil {
		return bindError("listen.bind", string(cfg.Listen.Bind), err)
	}
	return r.takeQUIC(pc, cfg)
}

// takeQUIC listens on pc, which the relay then owns.
func (r *Relay) takeQUIC(pc net.PacketConn, cfg *conf.Relay) (err error) {
	r.quic, err = transport.Listen(pc, transport.ListenConfig{
		ALPNs: r.versions.ALPNs(), TLS: r.certs.TLS(), QUIC: quicConfig(cfg.QUIC), Congestion: congestion(cfg.QUIC),
		NoFastPath: !cfg.QUIC.FastPath,
		Handshake:  cmp.Or(cfg.Listen.Timeout, forever), Refuse: r.sessions.RefuseEarly, Unproven: r.sessions.Unproven,
		Queue:    r.sessions.Queue,
		Crowded:  func() { r.sessions.Refusals.Add(sessions.RefusedFlood) },
		ResetKey: resetKey(r.certs, pc.LocalAddr()), Log: r.log,
		Sockets: udpSockets(cfg.QUIC, runtime.GOOS, runtime.GOMAXPROCS(0)),
	})
	if err != nil {
		return err
	}
	r.log.Info("listening", "addr", r.quic.Addr().String(), "kind", "quic", "sockets", r.quic.Sockets())
	logBuild(r.log, cfg.QUIC)
	logFastPath(r.log, cfg.QUIC)
	return nil
}

// On the fast path the goroutine of a socket also handles the packets that it reads. That is up to 45 % of a relay's CPU
// time, so it can serve two cores. The sockets count among the file descriptors that the relay reserves.
const coresPerSocket, maxUsualSockets = 2, 32

// udpSockets converts the setting quic.sockets.
func udpSockets(c conf.QUIC, system string, cores int) int {
	if c.Sockets > 0 || system != "linux" {
		return max(1, int(c.Sockets))
	}
	return min(max(1, cores/coresPerSocket), maxUsualSockets)
}

// resetKey makes stateless resets work across a restart, so that publishers notice a killed relay at
// once: it depends on the certificate's key. (The small packets of a viewer that only acknowledges
// get no reset, see RFC 9000 §10.3.3.) Relays may share a certificate, so host and address
// are part of it: no relay can reset the connections of another (RFC 9000 §21.11).
func resetKey(store *certs.Store, at net.Addr) *quic.StatelessResetKey {
	host, err := os.Hostname()
	if err != nil {
		return nil
	}
	secret := store.Secret("stateless reset " + host + " " + at.String())
	if secret == nil {
		return nil
	}
	return (*quic.StatelessResetKey)(secret)
}

// congestion converts the setting quic.congestion_control.
func congestion(c conf.QUIC) transport.Congestion {
	if c.Congestion == "loss" {
		return transport.CongestionLoss
	}
	return transport.CongestionDelay
}

// logBuild logs the congestion control in use, and warns of all that unmodified quic-go lacks.
func logBuild(log *slog.Logger, c conf.QUIC) {
	if quicbuild.Unmodified() {
		c.Congestion = "loss"
		log.Warn("this program was built without make, with unmodified quic-go", "lacks", strings.Join(quicbuild.Additions(), ", "),
			"cure", "install a package, run make build, or see build/quic/README.md")
	}
	log.Info("congestion control", "kind", string(c.Congestion))
}

// logFastPath says why the fast path is not what quic.fast_path asks for, or is turned off.
func logFastPath(log *slog.Logger, c conf.QUIC) {
	switch {
	case quicbuild.Unmodified(): // logBuild has said so
	case c.QLog != "":
		log.Info("the fast path is off", "reason", "quic.qlog is set")
	case os.Getenv("QUIC_GO_FAST_PATH") != "":
		log.Info("quic.fast_path may be overridden", "reason", "QUIC_GO_FAST_PATH is set, which is meant for tests")
	case !c.FastPath:
		log.Info("the fast path is off", "reason", "quic.fast_path is false")
	}
}

// quicConfig converts the settings of QUIC.
func quicConfig(c conf.QUIC) *quic.Config {
	q := transport.DefaultQUIC()
	q.MaxIncomingStreams = int64(c.MaxStreams)
	q.MaxIncomingUniStreams = int64(c.MaxStreams)
	q.MaxIdleTimeout = c.IdleTimeout
	if c.IdleTimeout == 0 {
		q.MaxIdleTimeout = 1 << 62
	}
	q.KeepAlivePeriod = c.KeepAlive
	q.DisablePathMTUDiscovery = !c.MTUDiscovery
	if c.ReceiveWindow > 0 {
		q.MaxConnectionReceiveWindow = uint64(c.ReceiveWindow)
	}
	if c.StreamReceiveWindow > 0 {
		q.MaxStreamReceiveWindow = uint64(c.StreamReceiveWindow)
	}
	if c.QLog != "" {
		os.Setenv("QLOGDIR", c.QLog) // how quic-go's tracer takes its directory
		q.Tracer = qlog.DefaultConnectionTracer
	}
	if !c.GSO {
		os.Setenv("QUIC_GO_DISABLE_GSO", "true")
	}
	return q
}
