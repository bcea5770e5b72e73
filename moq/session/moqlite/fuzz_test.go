package moqlite_test

import (
	"encoding/hex"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// FuzzPeer lets a peer do anything to a server that has something to serve: nothing
// panics, hangs or outlives the session, and what is held is bounded by what came.
func FuzzPeer(f *testing.F) {
	for _, seed := range fuzzSeeds(f) {
		f.Add(seed)
	}
	f.Add(sessiontest.AppendAction([]byte{byte(lite.V05 - lite.V01)}, sessiontest.OpenBidi, 0, tokenRequest(sessiontest.NoRights)))
	f.Add(script07())
	f.Fuzz(func(t *testing.T, script []byte) {
		if len(script) < 1 || len(script) > sessiontest.MaxScript {
			return
		}
		v := lite.V01 + lite.Version(script[0])%(lite.V07-lite.V01+1)
		synctest.Test(t, func(t *testing.T) { attack(t, v, script[1:]) })
	})
}

func attack(t *testing.T, v lite.Version, script []byte) {
	server := newSide(3)
	sessiontest.NewAuthority().Govern(&server.conf, &server.access)
	w := server.local(t, "v")
	write(t, w, 0, "x")
	peer, conn := newFakeConns()
	r := server.run(t, conn, v, true)
	if v < lite.V03 {
		ask(t, peer, lite.ClientSetup{Versions: []uint64{v.Code()}}.Append(nil))
	} else if v.HasSetup() {
		say(t, peer, lite.Setup{Hop: 8}.Append(lite.StreamSetup.Append(nil, v), v))
	}
	synctest.Wait()
	p := sessiontest.Peer{Conn: peer, Answer: func() core.SendStream {
		peer.mu.Lock()
		waiting := len(peer.bidi) > 0
		peer.mu.Unlock()
		if !waiting {
			return nil
		}
		s, err := peer.AcceptStream(t.Context())
		if err != nil {
			return nil
		}
		return s
	}}
	p.Play(t, script, server.origin, w, r.ended)
}

// script07 is a client on moq-lite-07 that makes a request of each kind, and publishes.
func script07() []byte {
	b := []byte{byte(lite.V07 - lite.V01)}
	announcements := encode(lite07.StreamAnnounce.Append(nil, lite.V07),
		lite07.AnnounceRequest{Add: []lite07.Prefix{{}}}, lite07.AnnounceOK{}, lite07.AnnounceStart{Suffix: "a/b", Identity: lite07.Identity{Text: "i"}},
		lite07.AnnounceStart{Base: 1, Keep: 1, Suffix: "c", Identity: lite07.Identity{Text: "i"}}, lite07.AnnounceUpdate{}, lite07.AnnounceEnd{})
	b = sessiontest.AppendAction(b, sessiontest.OpenUni, 0, announcements)
	update := lite07.SubscribeUpdate{Remove: []uint64{0}, Add: []lite07.Range{between(atTime(0), atTime(9))}, Retune: []lite07.Retune{{Range: 1}}}
	for _, request := range [][]byte{
		request07(lite.StreamSubscribe, lite07.Subscribe{Track: cameraTrack, Ranges: []lite07.Range{{}, live(0)}}, update),
		request07(lite.StreamTrack, cameraTrack),
		request07(lite07.StreamTracks, lite07.Tracks{Target: cameraTrack.Target}),
		request07(lite07.StreamDatagrams, lite07.Datagrams{ID: 1, Track: cameraTrack}),
		request07(lite07.StreamAuth, lite07.Auth{Token: sessiontest.Longer}),
	} {
		b = sessiontest.AppendAction(b, sessiontest.OpenBidi, 0, request)
	}
	return b
}

// fuzzSeeds returns the scripts of the recorded clients.
func fuzzSeeds(f *testing.F) (seeds [][]byte) {
	all := golden.JSON[[]recording](f, "testdata/lite-sessions.json")
	for _, r := range all {
		for v := lite.V01; v <= lite.V06; v++ {
			if strings.HasSuffix(r.Version, v.String()) {
				seeds = append(seeds, r.script(f, v))
			}
		}
	}
	return seeds
}

// script encodes the actions of the clients in a recording for FuzzPeer.
func (r recording) script(f *testing.F, v lite.Version) []byte {
	b := []byte{byte(v - lite.V01)}
	index := map[string]int{}
	for _, e := range r.Events {
		if e.By != "client" || e.Stream == "" || len(e.Hex) > 2*255 {
			continue
		}
		said, err := hex.DecodeString(e.Hex)
		if err != nil {
			f.Fatal(err)
		}
		at, known := index[e.Session+e.Stream]
		action := sessiontest.Send
		switch {
		case !known && strings.HasPrefix(e.Stream, "client-uni"):
			action = sessiontest.OpenUni
		case !known && strings.HasPrefix(e.Stream, "client-bidi"):
			action = sessiontest.OpenBidi
		case !known:
			action = sessiontest.Answer
		case e.Fin:
			action = sessiontest.Close
		case e.Reset != "":
			action = sessiontest.Reset
		}
		if !known {
			index[e.Session+e.Stream] = len(index)
		}
		b = sessiontest.AppendAction(b, action, at, said)
	}
	return b
}
