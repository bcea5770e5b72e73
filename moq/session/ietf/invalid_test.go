package ietf_test

import (
	"encoding/hex"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Each violation ends the session with the code from the drafts.
func TestViolations(t *testing.T) {
	all, streams, control := [2]moqt.Version{moqt.Draft14, moqt.Draft22}, [2]moqt.Version{moqt.Draft17, moqt.Draft22}, [2]moqt.Version{moqt.Draft14, moqt.Draft16}
	later := [2]moqt.Version{moqt.Draft16, moqt.Draft22}
	subscribe := func(p moqt.Params) func(*speaker) { return func(c *speaker) { c.subscribe(p) } }
	asks := func(m moqt.Message) func(*speaker) {
		return func(c *speaker) { c.ask(func(uint64) moqt.Message { return m }) }
	}
	tests := []struct {
		name   string
		drafts [2]moqt.Version
		do     func(*speaker)
		code   moqt.CloseCode
	}{
		{"an id that is ours", all, asks(moqt.Subscribe{RequestID: 1, Track: cameraTrack}), moqt.CloseInvalidRequestID},
		{"an id in use", control, func(c *speaker) {
			c.subscribe(moqt.Params{})
			asks(moqt.Subscribe{RequestID: 0, Track: cameraTrack})(c)
		}, moqt.CloseInvalidRequestID},
		{"an id above the bound", control, asks(moqt.Subscribe{RequestID: 1 << 33, Track: cameraTrack}), moqt.CloseTooManyRequests},
		{"a bound that falls", control, asks(moqt.MaxRequestID{Max: 5}), moqt.CloseProtocolViolation},
		{"an answer for a request", streams, asks(moqt.SubscribeOK{}), moqt.CloseProtocolViolation},
		{"an unknown message", all, func(c *speaker) { c.subscribe(moqt.Params{}); c.say(c.stream, "3f0000") }, moqt.CloseProtocolViolation},
		{"an unknown stream", all, func(c *speaker) { c.uni([]byte{0x3f}) }, moqt.CloseProtocolViolation},
		{"a second setup", streams, func(c *speaker) { c.uni(moqt.Setup{}.Append(nil, c.d)) }, moqt.CloseProtocolViolation},
		{"an unknown datagram", all, func(c *speaker) { c.conn.SendDatagram([]byte{0x3f}) }, moqt.CloseProtocolViolation},
		{"the setup stream ends", streams, func(c *speaker) { c.streams["C uni#0 >"].Close() }, moqt.CloseProtocolViolation},
		{"the control stream ends", control, func(c *speaker) { c.streams["C bidi#0 >"].Close() }, moqt.CloseProtocolViolation},
		{"two goaways", all, func(c *speaker) {
			hello := "C uni#0 >"
			if c.v.HasControlStream() {
				hello = "C bidi#0 >"
			}
			twice := moqt.Goaway{}.Append(moqt.Goaway{}.Append(nil, c.d), c.d)
			c.say(hello, hex.EncodeToString(twice))
		}, moqt.CloseProtocolViolation},
		{"a token without a name", all, subscribe(moqt.Params{Tokens: []moqt.Token{{Action: moqt.TokenUseAlias, Alias: 4}}}), moqt.CloseUnknownAuthTokenAlias},
		{"a token to keep", all, subscribe(moqt.Params{Tokens: []moqt.Token{{Action: moqt.TokenRegister, Alias: 4, Value: []byte("x")}}}), moqt.CloseAuthTokenCacheOverflow},
		{"one alias for two tracks", all, func(c *speaker) {
			for _, name := range []string{"v", "w"} {
				c.ask(func(id uint64) moqt.Message {
					return moqt.Publish{RequestID: id, Alias: 7, Track: moqt.Track{Namespace: moqt.SplitPath("a"), Name: name}}
				})
			}
		}, moqt.CloseDuplicateTrackAlias},
		{"a stream that ends within an object", all, func(c *speaker) {
			c.ask(func(id uint64) moqt.Message {
				return moqt.Publish{RequestID: id, Alias: 7, Track: moqt.Track{Namespace: moqt.SplitPath("a"), Name: "v"}}
			})
			b := object(c.v, 7, 0, "cut short")
			c.uni(b[:len(b)-1])
		}, moqt.CloseProtocolViolation},
		{"an advertisement that was not asked for", later, func(c *speaker) {
			c.ask(func(id uint64) moqt.Message {
				return moqt.PublishNamespace{RequestID: id, Namespace: moqt.SplitPath("a")}
			})
		}, moqt.CloseProtocolViolation},
	}
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, tt := range tests {
			if v < tt.drafts[0] || v > tt.drafts[1] {
				continue
			}
			server, _ := served(t)
			server.access.NoPublish = false
			c, r := speak(t, v, server, moqt.Setup{Solicit: moqt.Some(true)})
			tt.do(c)
			expectClose(t, r, tt.name, tt.code)
		}
	})
}

// These inputs end only their stream.
func TestSurvived(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server, _ := served(t)
		server.access.NoPublish = false
		c, r := speak(t, v, server, moqt.Setup{})
		for range 3 {
			s, err := c.conn.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			s.Reset(core.StreamCancelled) // before its type was received
		}
		c.uni(object(v, 99, 0, "of no track"))
		if v >= moqt.Draft18 {
			padding := v.Encoding().AppendVarint(nil, 0x132b3e28)
			c.uni(append(padding, make([]byte, 100)...))
			c.conn.SendDatagram(v.Encoding().AppendVarint(nil, 0x132b3e29))
		}
		if v.HasControlStream() {
			c.stream = "C bidi#0 >"
			c.tell(moqt.RequestsBlocked{Max: 3})
			c.tell(moqt.Unsubscribe{RequestID: 40})
		}
		time.Sleep(5 * time.Second)
		c.subscribe(moqt.Params{})
		if _, ok := c.answer().(moqt.SubscribeOK); !ok || len(r.ended) > 0 {
			t.Errorf("a subscription is then answered with %+v", c.answer())
		}
	})
}

// Complete requests are served however many arrive at once, and however few may be half open.
func TestBurstOfRequests(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v.HasControlStream() {
			return
		}
		server, _ := served(t)
		server.conf.Limits.Opening = 1
		c, _ := speak(t, v, server, moqt.Setup{})
		var answers []core.Stream
		for i := range uint64(50) {
			s, err := c.conn.OpenStream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			s.Write(moqt.TrackStatus{RequestID: 2 * i, Track: cameraTrack}.Append(nil, c.d))
			answers = append(answers, s)
		}
		for i, s := range answers {
			if _, err := s.Read(make([]byte, 1)); err != nil {
				t.Fatalf("request %d: %v", i, err)
			}
		}
	})
}

// The peer can open as many streams as it has requests and we expect groups for our subscriptions,
// plus some that are in flight.
func TestStreamsForWhatIsAsked(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		server.conf.Limits = core.Limits{Subscriptions: 100, Requests: 10, Opening: 4, OpenGroups: 32}
		client, conn := pipe(t)
		bound := &bounded{Conn: conn}
		publisher := newSide(t, 1)
		server.run(t, bound, v.ALPN(), true)
		publisher.run(t, client, v.ALPN(), false)
		synctest.Wait()
		if want := [2]int{118, 8}; bound.most != want {
			t.Errorf("a peer of which nothing is asked may have %v streams open, want %v", bound.most, want)
		}
		b := moq.NewBroadcast(publisher.origin.Cache(), nil)
		publisher.origin.Publish(camera, b)
		sessiontest.Create(t, b)
		synctest.Wait()
		server.subscribe(t, moq.SubscribeOptions{})
		if want := [2]int{118, 40}; bound.most != want {
			t.Errorf("with one subscription it may have %v, want %v", bound.most, want)
		}
	})
}

// bounded is a connection that records how many streams its peer may open.
type bounded struct {
	*qmux.Conn
	most [2]int
}

func (b *bounded) BoundStreams(bidi, uni int) { b.most = [2]int{bidi, uni} }
