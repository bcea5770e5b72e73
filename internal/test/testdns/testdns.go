// Package testdns runs a name server on loopback that answers from a table, and never asks another.
package testdns

import (
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// maxUDP is the size from which an answer over UDP is truncated, so that the client asks over TCP (RFC 1035, 4.2.1).
const maxUDP = 512

// Server is a running name server.
type Server struct {
	Addr string // UDP and TCP

	mu      sync.Mutex // guards names and failing
	names   map[string][]netip.Addr
	failing []dnsmessage.Type
}

// Start listens at a loopback address until the test ends.
func Start(t testing.TB, addr string) *Server {
	t.Helper()
	s := &Server{Addr: addr, names: make(map[string][]netip.Addr)}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	udp, err := net.ListenPacket("udp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = udp.Close() })
	tcp, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tcp.Close() })
	running.Go(func() { s.serveUDP(udp) })
	running.Go(func() {
		for {
			c, err := tcp.Accept()
			if err != nil {
				return
			}
			running.Go(func() { s.serveTCP(c) })
		}
	})
	return s
}

// Set replaces the addresses of a name. A name without any does not exist.
func (s *Server) Set(name string, addrs ...netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.names[strings.TrimSuffix(name, ".")+"."] = addrs
}

// Fail answers queries of these types with SERVFAIL, and all others as usual.
func (s *Server) Fail(types ...dnsmessage.Type) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failing = types
}

func (s *Server) serveUDP(c net.PacketConn) {
	query := make([]byte, maxUDP)
	for {
		n, from, err := c.ReadFrom(query)
		if err != nil {
			return
		}
		if reply, err := s.answer(query[:n], maxUDP); err == nil {
			_, _ = c.WriteTo(reply, from) // the client reports a missing answer
		}
	}
}

// serveTCP answers one query. Errors show at the client.
func (s *Server) serveTCP(c net.Conn) {
	defer func() { _ = c.Close() }()
	var size uint16
	if c.SetDeadline(time.Now().Add(time.Minute)) != nil || binary.Read(c, binary.BigEndian, &size) != nil {
		return
	}
	query := make([]byte, size)
	if _, err := io.ReadFull(c, query); err != nil {
		return
	}
	if reply, err := s.answer(query, 1<<16-1); err == nil {
		_, _ = c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
	}
}

func (s *Server) answer(query []byte, limit int) ([]byte, error) {
	var p dnsmessage.Parser
	h, err := p.Start(query)
	if err != nil {
		return nil, err
	}
	q, err := p.Question()
	if err != nil {
		return nil, err
	}
	m := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: h.ID, Response: true, Authoritative: true},
		Questions: []dnsmessage.Question{q},
	}
	m.Answers, m.RCode = s.records(q)
	if reply, err := m.Pack(); err != nil || len(reply) <= limit {
		return reply, err
	}
	m.Answers, m.Truncated = nil, true
	return m.Pack()
}

func (s *Server) records(q dnsmessage.Question) (records []dnsmessage.Resource, _ dnsmessage.RCode) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.failing, q.Type) {
		return nil, dnsmessage.RCodeServerFailure
	}
	addrs := s.names[strings.ToLower(q.Name.String())]
	if len(addrs) == 0 {
		return nil, dnsmessage.RCodeNameError
	}
	h := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
	for _, a := range addrs {
		switch {
		case a.Is4() && q.Type == dnsmessage.TypeA:
			records = append(records, dnsmessage.Resource{Header: h, Body: &dnsmessage.AResource{A: a.As4()}})
		case a.Is6() && q.Type == dnsmessage.TypeAAAA:
			records = append(records, dnsmessage.Resource{Header: h, Body: &dnsmessage.AAAAResource{AAAA: a.As16()}})
		}
	}
	return records, dnsmessage.RCodeSuccess
}
