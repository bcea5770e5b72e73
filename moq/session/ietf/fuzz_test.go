package ietf_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// FuzzPeer lets a client send anything to a server that has content: nothing panics, hangs or
// outlives the session, and memory is limited by what was received.
func FuzzPeer(f *testing.F) {
	for _, seed := range fuzzSeeds(f) {
		f.Add(seed)
	}
	for v := moqt.Draft17; v <= moqt.Draft22; v++ {
		f.Add(renewalScript(v))
	}
	f.Fuzz(func(t *testing.T, script []byte) {
		if len(script) < 1 || len(script) > sessiontest.MaxScript {
			return
		}
		v := moqt.Draft14 + moqt.Version(script[0])%(moqt.Draft22-moqt.Draft14+1)
		synctest.Test(t, func(t *testing.T) { attack(t, v, script[1:]) })
	})
}

func attack(t *testing.T, v moqt.Version, script []byte) {
	server, w := served(t)
	server.access.NoPublish = false
	sessiontest.NewAuthority().Govern(&server.conf, &server.access)
	client, conn := pipe(t)
	r := server.run(t, conn, v.ALPN(), true)
	p, answered := newPuppet(t, client), 0
	peer := sessiontest.Peer{Conn: client, Answer: func() core.SendStream {
		s := p.streams[fmt.Sprintf("S bidi#%d <", answered)]
		if s == nil {
			return nil
		}
		answered++
		return s
	}}
	peer.Play(t, script, server.origin, w, r.ended)
}

// fuzzSeeds returns the scripts of the recorded clients.
func fuzzSeeds(f *testing.F) (seeds [][]byte) {
	all := golden.JSON[[]recording](f, "testdata/sessions.json")
	for _, r := range all {
		seeds = append(seeds, r.script(f))
	}
	return seeds
}

// script encodes the actions of the client in a recording for FuzzPeer.
func (r recording) script(f *testing.F) []byte {
	b := []byte{byte(r.Version - moqt.Draft14)}
	index := map[string]int{}
	for _, e := range r.Events {
		if !ours(e.Stream) || e.Event != "data" || len(e.Hex) > 2*255 {
			continue
		}
		said, err := hex.DecodeString(e.Hex)
		if err != nil {
			f.Fatal(err)
		}
		at, known := index[e.Stream]
		action := sessiontest.Send
		if !known {
			action, at = sessiontest.OpenBidi, len(index)
			if strings.Contains(e.Stream, "uni") {
				action = sessiontest.OpenUni
			} else if strings.HasPrefix(e.Stream, "S") {
				action = sessiontest.Answer
			}
			index[e.Stream] = at
		}
		b = sessiontest.AppendAction(b, action, at, said)
	}
	return b
}
