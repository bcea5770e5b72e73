package relay

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/ietf"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// speakingDraft offers only one draft of MoQ Transport.
func speakingDraft(v moqt.Version) func(*client.Config) {
	return func(c *client.Config) { c.Versions.Moqt = []moqt.Version{v} }
}

// One relay joins clients of both protocols, over every transport and at any path.
func TestEveryDraftOnEveryTransport(t *testing.T) {
	testtool.Slow(t)
	n := start(t)
	for _, v := range protocol.Finished.Moqt {
		for _, scheme := range allTransports {
			t.Run(v.String()+"/"+scheme, func(t *testing.T) {
				name := v.ALPN() + scheme
				draft := dial(t, n.url(scheme, "/x/y"), speakingDraft(v))
				other := dial(t, n.url("moqt", "/x"), speaking(lite.V06))
				if draft.Protocol() != v.String() {
					t.Fatalf("negotiated %s, want %s", draft.Protocol(), v)
				}
				write(t, draft.publish(t, name, "video"), 0, "hello")
				expect(t, other.view(t, "y/"+name, "video"), 0, "hello")
				write(t, other.publish(t, "y/back/"+name, "video"), 0, "and back")
				expect(t, draft.view(t, "back/"+name, "video"), 0, "and back")
			})
		}
	}
}

// connectRaw opens a connection on which nothing has been said yet.
func connectRaw(t *testing.T, n *node, scheme, alpn string) *transport.Dialled {
	t.Helper()
	d, err := transport.Dial(bounded(t), n.url(scheme, "/"), transport.DialConfig{
		ALPNs: []string{alpn}, TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Conn.Close(session.CodeNoError, "") })
	return d
}

// A client may ask for draft 14 in its setup alone, as those do that name no protocol.
func TestDraft14ByItsSetup(t *testing.T) {
	for _, c := range []struct{ scheme, alpn string }{{"moqt", "moql"}, {"https", "moql"}, {"https", "their-own"}} {
		n := start(t)
		d := connectRaw(t, n, c.scheme, c.alpn)
		s, err := ietf.Handshake(bounded(t), d.Conn, moqt.Draft14, session.Config{Setup: lite.Setup{Path: d.Path, Hop: 7}})
		if err != nil {
			t.Fatalf("%s, %s: %v", c.scheme, c.alpn, err)
		}
		s.Close(session.CodeNoError, "")
		crossing(t, n, c.scheme, "/", lite.V02, lite.V02) // the same setup with another version in it
	}
}

// The token in a setup is as good as one in the path.
func TestTokenInSetup(t *testing.T) {
	k, file := signer(t, "k")
	n := start(t, withKey(file))
	jwt := strings.TrimPrefix(signed(t, k, time.Now().Add(time.Hour), ""), "?jwt=")
	for _, v := range protocol.Finished.Moqt {
		for _, scheme := range []string{"moqt", "https"} {
			for _, token := range []string{jwt, "wrong"} {
				err := identify(t, n, scheme, v, token)
				var closed *session.CloseError
				if token == jwt && err != nil {
					t.Errorf("%s over %s: refused with %v", v, scheme, err)
				}
				if token != jwt && (!errors.As(err, &closed) || closed.Code != session.CodeUnauthorized) {
					t.Errorf("%s over %s: a wrong token ends in %v", v, scheme, err)
				}
			}
		}
	}
}

// identify says a setup with a token, and returns why it is not let in; nil: it is.
func identify(t *testing.T, n *node, scheme string, v moqt.Version, token string) error {
	t.Helper()
	d := connectRaw(t, n, scheme, v.ALPN())
	setup := moqt.Setup{Path: d.Path, MaxRequestID: 100, Tokens: []moqt.Token{{Action: moqt.TokenUseValue, Value: []byte(token)}}}
	if v == moqt.Draft14 {
		setup.Versions = []uint64{v.Code()}
	}
	hello := setup.Append(nil, moqt.Dialect{Version: v})
	if !v.HasControlStream() {
		uni, err := d.Conn.OpenUniStream()
		if err != nil {
			t.Fatal(err)
		}
		uni.Write(hello)
		_, err = d.Conn.AcceptStream(bounded(t)) // whoever is let in is asked what it publishes
		return err
	}
	control, err := d.Conn.OpenStream(bounded(t))
	if err != nil {
		t.Fatal(err)
	}
	control.Write(hello)
	if v.HasNamespaceStream() {
		_, err = d.Conn.AcceptStream(bounded(t))
		return err
	}
	r := bufio.NewReader(control)
	for range 2 { // the relay's setup, then what it asks
		if _, _, err := moqt.ReadMessage(r, v, nil); err != nil {
			<-d.Conn.Context().Done()
			return context.Cause(d.Conn.Context())
		}
	}
	return nil
}

// A relay that speaks one draft alone agrees on that with clients that offer
// everything, over every transport, counts what it says by class, and tells all of them once
// that it is going away.
func TestOneDraftAlone(t *testing.T) {
	for _, v := range protocol.Finished.Moqt {
		t.Run(v.String(), func(t *testing.T) {
			t.Parallel()
			n := start(t, withDrain(time.Minute), func(c *conf.Relay) { c.Listen.Version = []conf.Version{conf.Version(v.String())} })
			said := make(chan string, 8)
			var all []*party
			for _, scheme := range allTransports {
				p := dial(t, n.url(scheme, "/"), hearing(said), func(c *client.Config) {
					c.Versions = protocol.Finished
					if scheme == "tls" || scheme == "tcp" || scheme == "unix" {
						c.Versions.Lite = nil // sockets take moq-lite-05 whatever is listed
					}
				})
				if p.Protocol() != v.String() {
					t.Errorf("%s: negotiated %s, want %s", scheme, p.Protocol(), v)
				}
				all = append(all, p)
			}
			write(t, all[0].publish(t, "x", "video"), 0, "hello")
			expect(t, all[1].view(t, "x", "video"), 0, "hello")
			m := n.scrape(t)
			for _, class := range []string{"session", "announce", "subscribe"} {
				for _, direction := range []string{"tx", "rx"} {
					if name := fmt.Sprintf("%scontrol_%s_bytes_total{class=%q,tier=\"\"}", prefix, direction, class); m.value[name] == 0 {
						t.Errorf("%s = 0", name)
					}
				}
			}
			n.settled(t, len(all))
			if name := fmt.Sprintf("%sprotocol_sessions{proto=%q}", prefix, v); n.scrape(t).value[name] != float64(len(all)) {
				t.Errorf("%s is not %d", name, len(all))
			}
			if !strings.Contains(n.log.String(), "proto="+v.String()) {
				t.Error("the log does not say what the sessions speak")
			}
			n.drain()
			for range all {
				if uri := heard(t, said); uri != "" {
					t.Errorf("GOAWAY to %q, want no URI", uri)
				}
			}
			for _, p := range all {
				p.leave()
			}
			n.runOut(t)
			if len(said) > 0 {
				t.Error("a second GOAWAY was sent")
			}
		})
	}
}

// Over WebTransport the URL says where a client wants to be, and its setup must not.
func TestSetupRepeatsNoURL(t *testing.T) {
	n := start(t)
	for _, tt := range []struct {
		setup moqt.Setup
		code  moqt.CloseCode
	}{
		{moqt.Setup{Path: "/x"}, moqt.CloseInvalidPath},
		{moqt.Setup{Authority: "localhost"}, moqt.CloseInvalidAuthority},
	} {
		d := connectRaw(t, n, "https", moqt.Draft18.ALPN())
		hello, err := d.Conn.OpenUniStream()
		if err != nil {
			t.Fatal(err)
		}
		hello.Write(tt.setup.Append(nil, moqt.Dialect{Version: moqt.Draft18}))
		<-d.Conn.Context().Done()
		var closed *session.CloseError
		if err := context.Cause(d.Conn.Context()); !errors.As(err, &closed) || closed.Code != session.SessionCode(tt.code) {
			t.Errorf("%+v ends in %v, want %v", tt.setup, err, tt.code)
		}
	}
}

// What a relay offers when it dials is connect.version, whatever else both speak.
func TestLinksSpeakWhatConnectSays(t *testing.T) {
	h := start(t)
	for _, v := range []conf.Version{"moq-lite-05", "moq-transport-17", "moq-transport-22"} {
		n := start(t, func(c *conf.Relay) {
			c.Connect.TLS.Insecure, c.Connect.Version = true, []conf.Version{v}
			c.Cluster.Connect = conf.Peers{{URL: h.url("moqt", "/")}}
		})
		n.linked(t, 1)
		eventually(t, string(v)+" is spoken", func() bool {
			return h.metric(t, fmt.Sprintf("moqmesh_relay_protocol_sessions{proto=%q}", v)) == "1"
		})
	}
}

// A file of moq-relay 0.22 names moq-lite-07 first. Our relays would agree on that, and lose their routes and timestamps.
func TestLinksAvoid07(t *testing.T) {
	h := start(t)
	for want, versions := range map[string][]conf.Version{"moq-lite-06": {"moq-lite-07", "moq-lite-06"}, "moq-lite-07": {"moq-lite-07"}} {
		start(t, func(c *conf.Relay) {
			c.Connect.TLS.Insecure, c.Connect.Version = true, versions
			c.Cluster.Connect = conf.Peers{{URL: h.url("moqt", "/")}}
		}).linked(t, 1)
		eventually(t, want+" is spoken", func() bool {
			return h.metric(t, fmt.Sprintf("moqmesh_relay_protocol_sessions{proto=%q}", want)) == "1"
		})
	}
}

// Who overstays a drain is told the time before, and closed with the code for it.
func TestDraftsGetTheDeadline(t *testing.T) {
	const window = 300 * time.Millisecond
	n := start(t, withDrain(window))
	d := connectRaw(t, n, "moqt", moqt.Draft17.ALPN())
	dialect := moqt.Dialect{Version: moqt.Draft17}
	hello, err := d.Conn.OpenUniStream()
	if err != nil {
		t.Fatal(err)
	}
	hello.Write(moqt.Setup{Path: d.Path}.Append(nil, dialect))
	n.settled(t, 1)
	n.drain()
	theirs, err := d.Conn.AcceptUniStream(bounded(t))
	if err != nil {
		t.Fatal(err)
	}
	r := bufio.NewReader(theirs)
	for range 2 { // the setup, then the goaway
		kind, body, err := moqt.ReadMessage(r, moqt.Draft17, nil)
		if err != nil {
			t.Fatal(err)
		}
		m, err := moqt.Decode(kind, body, dialect)
		if err != nil {
			t.Fatal(err)
		}
		if goaway, ok := m.(moqt.Goaway); ok && (goaway.Timeout <= 0 || goaway.Timeout > window) {
			t.Errorf("told to leave within %v, want what is left of %v", goaway.Timeout, window)
		}
	}
	<-d.Conn.Context().Done()
	var closed *session.CloseError
	if err := context.Cause(d.Conn.Context()); !errors.As(err, &closed) || closed.Code != session.CodeGoawayTimeout {
		t.Errorf("closed with %v", err)
	}
}
