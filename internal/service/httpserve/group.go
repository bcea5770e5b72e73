package httpserve

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"

	"golang.org/x/net/netutil"
	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/unsent"
)

// Port is a TCP port of a program, with its server.
type Port struct {
	Key         string          // of the setting, for errors
	Kind        string          // for the log
	Addr        config.HostPort // "" = the port is not opened
	Connections int             // at a time; more wait in the kernel's queue. 0 = no limit
	Clients     *Clients        // if not nil, it limits the connections instead
	Gather      bool            // lets a [Front] write several TLS records with one system call
	Server      Server
	// Open, unless nil, is a socket that listens at Addr already. The group serves a copy, so the port outlasts the group.
	Open *os.File

	socket   *net.TCPListener
	listener net.Listener // accepts from socket, within the limit on connections
}

// Group is the open ports of a program. The zero value has none.
type Group struct {
	ports []Port
	log   *slog.Logger
}

// Listen opens all ports that have an address, or none. The caller must call Run or Close.
func Listen(ctx context.Context, log *slog.Logger, ports ...Port) (Group, error) {
	g := Group{log: log}
	for _, p := range ports {
		if p.Addr == "" {
			continue
		}
		l, err := p.listen(ctx)
		if err != nil {
			g.Close()
			return Group{}, fmt.Errorf("%s: %w", p.Key, err)
		}
		p.socket = l.(*net.TCPListener)
		if p.Gather {
			l = unsent.Gathering(p.socket)
		}
		switch {
		case p.Clients != nil:
			l = p.Clients.Limit(l)
		case p.Connections > 0:
			l = netutil.LimitListener(l, p.Connections)
		}
		p.listener = l
		g.ports = append(g.ports, p)
	}
	for _, p := range g.ports {
		log.Info("listening", "kind", p.Kind, "addr", p.listener.Addr().String())
	}
	return g, nil
}

func (p Port) listen(ctx context.Context) (net.Listener, error) {
	if p.Open != nil {
		return net.FileListener(p.Open)
	}
	lc := net.ListenConfig{Control: limitUnsent}
	lc.SetMultipathTCP(false) // Go's default for listeners, whose connections may not take that option
	return lc.Listen(ctx, "tcp", string(p.Addr))
}

// Addrs returns the addresses of the ports by their kinds.
func (g Group) Addrs() map[string]string {
	addrs := make(map[string]string)
	for _, p := range g.ports {
		addrs[p.Kind] = p.listener.Addr().String()
	}
	return addrs
}

// Socket returns the socket of a kind of port, or nil. The caller may accept connections on it before Run.
func (g Group) Socket(kind string) *net.TCPListener {
	for _, p := range g.ports {
		if p.Kind == kind {
			return p.socket
		}
	}
	return nil
}

// Run serves until a port fails, or until ctx ends, which is no error. Meanwhile it runs the tasks, which must end
// with their context and no earlier.
func (g Group) Run(ctx context.Context, tasks ...func(context.Context) error) error {
	running, ctx := errgroup.WithContext(ctx)
	for _, task := range tasks {
		running.Go(func() error {
			_ = task(ctx) // the cause of ctx
			return nil
		})
	}
	for _, p := range g.ports {
		running.Go(func() error {
			if err := p.Server.Serve(ctx, p.listener, g.log); err != nil {
				return fmt.Errorf("%s: %w", p.Key, err)
			}
			return nil
		})
	}
	<-ctx.Done()
	return running.Wait()
}

// Close closes the ports.
func (g Group) Close() {
	for _, p := range g.ports {
		_ = p.listener.Close() // Run may have done so
	}
}
