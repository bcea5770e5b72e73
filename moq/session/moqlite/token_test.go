package moqlite_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// tokenRequest returns a token stream of moq-lite-05 with a short token.
func tokenRequest(token string) []byte {
	return append([]byte{0x6d, 0x71, byte(len(token) + 1), byte(len(token))}, token...)
}

// The bytes are those of the manual, which the JavaScript client and later releases rely on.
func TestTokenStreamFormat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newSide(3)
		sessiontest.NewAuthority().Govern(&server.conf, &server.access)
		peer, conn := newFakeConns()
		server.run(t, conn, lite.V05, true)
		say(t, peer, lite.Setup{Hop: 8}.Append(lite.StreamSetup.Append(nil, lite.V05), lite.V05))
		setup, err := peer.AcceptUniStream(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		expectBytes(t, setup, "\x01\x0a\x02\x05\x01\x03\x80\x6d\x6d\x01\x01\x01")
		expectBytes(t, ask(t, peer, tokenRequest(sessiontest.Longer)), "\x05\x00\x80\x0f\x42\x40")
		expectBytes(t, ask(t, peer, tokenRequest("bad")), "\x12\x0dtoken-expired\x80\x0f\x42\x40")
		if _, err := io.ReadAll(ask(t, peer, []byte{0x6d, 0x71, 2, 9, 'x'})); err == nil {
			t.Error("a malformed token stream is answered")
		}
	})
}

func expectBytes(t *testing.T, r io.Reader, want string) {
	t.Helper()
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, []byte(want)) {
		t.Errorf("got %x (%v), want %x", got, err, want)
	}
}

// A client opens no token stream unless the relay has offered that.
func TestRenewalIsOffered(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		for _, offered := range []bool{true, false} {
			client, server := newSide(1), newSide(3)
			if offered {
				sessiontest.NewAuthority().Govern(&server.conf, &server.access)
			}
			var present renewal.Present
			client.conf.OnOpen = func(p renewal.Present) { present = p }
			join(t, v, client, server)
			left, err := present(t.Context(), sessiontest.Longer)
			if offered && v.HasSetup() {
				if err != nil || left != sessiontest.SecondLife {
					t.Errorf("got %v and %v left", err, left)
				}
			} else if !errors.Is(err, renewal.ErrUnsupported) || server.counters.StreamsRefused.Load() > 0 {
				t.Errorf("got %v, and the relay refused %d streams", err, server.counters.StreamsRefused.Load())
			}
		}
	})
}
