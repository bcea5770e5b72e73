package up

import (
	"context"
	"net"
	"net/http"
	"os"
	"reflect"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/up/parts"
)

// askAgainAfter is how long a front that stops lets HLS requests wait. It is well within the second for which it keeps their
// connections.
const askAgainAfter = 300 * time.Millisecond

// runningFront is the server on the public TCP port. It is replaced when its settings change.
type runningFront struct {
	layout *layout // with which the server was started; nil = none runs
	stop   func()  // stops the server, and waits for it
	port   keptPort
}

// keptPort keeps the public TCP port open between two servers, so that new connections wait instead of being refused.
type keptPort struct {
	address string
	socket  *os.File // nil = the port is closed
	opened  latch    // opens when the latest server has all its ports
}

func (k *keptPort) keep(ln *net.TCPListener) (err error) {
	if k.socket == nil {
		k.socket, err = ln.File()
	}
	if err == nil {
		k.opened.open()
	}
	return err
}

func (k *keptPort) close() {
	_ = k.socket.Close() // there may be none
	k.socket = nil
}

// frontSettings returns the settings without those that concern only the parts or the router.
func (s Settings) frontSettings() Settings {
	s.Region, s.interimName, s.Memory, s.rtmpsChosen = "", "", MemorySettings{}, false
	s.RTMPPort, s.RTMPSPort, s.SRTPort, s.WHIPPort = 0, 0, 0, 0
	s.Public = MappedPorts{web: s.Public.web}
	s.Relay, s.Meter, s.Control, s.Ingest, s.Archive, s.HLS, s.Transcode, s.Fleet = nil, nil, nil, nil, nil, nil, nil, nil
	return s
}

// fits reports whether the running server can go on with a layout.
func (f *runningFront) fits(p *layout) bool {
	old := f.layout
	return old != nil && old.certs.Store == p.certs.Store && old.budget.of(frontPart) == p.budget.of(frontPart) &&
		reflect.DeepEqual(old.frontSettings(), p.frontSettings())
}

func (f *runningFront) close() {
	f.halt()
	f.port.close()
}

// halt stops the server, and keeps the port.
func (f *runningFront) halt() {
	if f.layout != nil {
		f.stop()
		f.layout = nil
	}
}

// with returns the machine as seen with another layout.
func (m *machine) with(p *layout) *machine {
	return &machine{layout: p, supervisor: m.supervisor, certified: make(chan struct{})}
}

// startFront serves the public port with the current layout, in place of the server that is running. That goes on after ctx has ended.
func (m *machine) startFront(ctx context.Context) error {
	p, f := m.current(), &m.front
	f.halt()
	address := p.publicPorts(true)[0].address
	if f.port.address != address {
		f.port.close()
	}
	f.port.address, f.port.opened = address, newLatch()
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	front := m.with(p)
	var running sync.WaitGroup
	if p.certificateFor(p.Name) != nil { // otherwise the front checks more than this
		running.Go(func() {
			if _, err := lookUp(ctx, p.Name); err != nil && ctx.Err() == nil {
				m.say("%v.", err)
			}
		})
	}
	running.Go(func() {
		select {
		case <-front.certified:
			m.servable.open()
		case <-ctx.Done():
		}
	})
	ended := make(chan error, 1)
	leaving, leave := context.WithCancel(context.WithoutCancel(ctx))
	handler := parts.AskAgain(leaving, "/hls/", m.withHealth(http.HandlerFunc(m.route)))
	running.Go(func() { ended <- front.serveFront(ctx, handler, &f.port) })
	f.layout = p
	f.stop = func() {
		cancel()
		time.AfterFunc(askAgainAfter, leave)
		running.Wait()
	}
	select {
	case err := <-ended:
		f.halt()
		return err
	case <-f.port.opened.done:
	}
	running.Go(func() {
		if err := <-ended; ctx.Err() == nil {
			m.fail(err)
		}
	})
	return nil
}
