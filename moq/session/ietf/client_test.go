package ietf_test

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// speaker is a client that sends whatever messages a test wants.
type speaker struct {
	*puppet
	v      moqt.Version
	d      moqt.Dialect
	asked  int    // number of requests so far
	stream string // of the last one
}

// speak connects a speaker to one of our servers.
func speak(t *testing.T, v moqt.Version, server *side, setup moqt.Setup) (*speaker, *running) {
	t.Helper()
	client, conn := pipe(t)
	return speakOver(t, client, conn, v, server, setup)
}

// speakOver does that over the two ends of a connection.
func speakOver(t *testing.T, client, conn core.Conn, v moqt.Version, server *side, setup moqt.Setup) (*speaker, *running) {
	t.Helper()
	r := server.run(t, conn, v.ALPN(), true)
	s := &speaker{puppet: newPuppet(t, client), v: v, d: moqt.Dialect{Version: v}}
	if v == moqt.Draft14 {
		setup.Versions = []uint64{v.Code()}
	}
	hello := "C uni#0 >"
	if v.HasControlStream() {
		setup.MaxRequestID, hello = cmp.Or(setup.MaxRequestID, 100), "C bidi#0 >"
	}
	s.say(hello, hex.EncodeToString(setup.Append(nil, s.d)))
	return s, r
}

// ask sends a request; id is its request id.
func (s *speaker) ask(m func(id uint64) moqt.Message) (id uint64) {
	s.t.Helper()
	id = uint64(2 * s.asked)
	s.stream = "C bidi#0 >"
	if !s.v.HasControlStream() {
		s.stream = fmt.Sprintf("C bidi#%d >", s.asked)
	}
	s.asked++
	s.tell(m(id))
	return id
}

// tell sends another message for the last request.
func (s *speaker) tell(m moqt.Message) { s.say(s.stream, hex.EncodeToString(m.Append(nil, s.d))) }

// answers returns the server's messages for the last request so far; up to 16 for all requests.
func (s *speaker) answers() (list []moqt.Message) {
	s.t.Helper()
	for _, m := range s.messages(s.stream[:len(s.stream)-1] + "<") {
		switch m.(type) {
		case moqt.Setup, moqt.PublishNamespace: // not about our requests
		default:
			list = append(list, m)
		}
	}
	return list
}

// messages returns the server's messages on a stream so far.
func (s *speaker) messages(stream string) (list []moqt.Message) {
	s.t.Helper()
	synctest.Wait() // until everything has been read
	r := bytes.NewReader(s.heard[stream].said.Bytes())
	for r.Len() > 0 {
		t, body, err := moqt.ReadMessage(r, s.v, nil)
		if err != nil {
			s.t.Fatal(err)
		}
		m, err := moqt.Decode(t, body, s.d)
		if err != nil {
			s.t.Fatal(err)
		}
		list = append(list, m)
	}
	return list
}

// answer returns the last of them.
func (s *speaker) answer() moqt.Message {
	s.t.Helper()
	list := s.answers()
	if len(list) == 0 {
		s.t.Fatal("the server says nothing")
	}
	return list[len(list)-1]
}

// uni sends a complete unidirectional stream.
func (s *speaker) uni(b []byte) {
	s.t.Helper()
	stream, err := s.conn.OpenUniStream()
	if err == nil {
		_, err = stream.Write(b)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	stream.Close()
	synctest.Wait()
}
