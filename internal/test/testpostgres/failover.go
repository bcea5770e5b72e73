package testpostgres

import (
	"context"
	"io"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
)

// Standby starts a hot standby that replicates a server of [Start].
func (s *Server) Standby() *Server {
	s.t.Helper()
	standby := newServer(s.t)
	standby.run("pg_basebackup", "--pgdata", standby.data(), "--host", s.dir, "--username", "test", "--write-recovery-conf", "--checkpoint", "fast", "--no-sync")
	standby.Run()
	s.t.Cleanup(standby.Kill)
	return standby
}

// Stop shuts the server down in order, so that its standbys have all of its changes.
func (s *Server) Stop() {
	s.t.Helper()
	s.run("pg_ctl", "stop", "--wait", "--mode", "fast", "--silent", "--pgdata", s.data())
}

// Promote makes a standby the primary.
func (s *Server) Promote() {
	s.t.Helper()
	s.run("pg_ctl", "promote", "--wait", "--silent", "--pgdata", s.data())
}

// Balancer is a TCP address on loopback that leads to one server at a time, like a load balancer or a DNS name.
type Balancer struct {
	addr   string
	target atomic.Pointer[Server]
}

// Balancer returns an address that leads to a server of [Start] at first.
func (s *Server) Balancer() *Balancer {
	s.t.Helper()
	l := listenOnLoopback(s.t)
	b := &Balancer{addr: l.Addr().String()}
	b.LeadTo(s)
	ctx, stop := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			wg.Go(func() { b.forward(ctx, client) })
		}
	})
	s.t.Cleanup(func() { stop(); _ = l.Close(); wg.Wait() })
	return b
}

// URL returns the URL of a database through the balancer.
func (b *Balancer) URL(database string) string { return At(b.addr, database) }

// LeadTo sends new connections to a server. Open connections stay where they are.
func (b *Balancer) LeadTo(s *Server) { b.target.Store(s) }

// forward connects a client with the present server, until either of them or ctx ends.
func (b *Balancer) forward(ctx context.Context, client net.Conn) {
	server, err := net.Dial("unix", filepath.Join(b.target.Load().dir, ".s.PGSQL.5432"))
	if err != nil {
		_ = client.Close() // which tells the client that the server is down
		return
	}
	hangUp := func() { _, _ = client.Close(), server.Close() }
	defer context.AfterFunc(ctx, hangUp)()
	var wg sync.WaitGroup
	wg.Go(func() { _, _ = io.Copy(server, client); hangUp() })
	wg.Go(func() { _, _ = io.Copy(client, server); hangUp() })
	wg.Wait()
}
