package relay

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// Sessions that never say what they want hold a bounded number of places: one more is
// refused, and whoever has spoken takes none.
func TestSilentSessionsAreBounded(t *testing.T) {
	n := start(t)
	taken := func(places int) func() bool {
		return func() bool { return n.sessions.Setups.Taken() == places }
	}
	silent := func(scheme string) (session.Conn, error) {
		d, err := transport.Dial(bounded(t), n.url(scheme, "/"), transport.DialConfig{
			ALPNs: []string{lite.V06.ALPN()}, TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
		})
		if err != nil {
			return nil, err
		}
		moved := make(chan struct{})
		go func() {
			defer close(moved)
			if d.Run != nil {
				d.Run(context.Background())
			}
		}()
		t.Cleanup(func() { d.Conn.Close(session.CodeNoError, ""); <-moved })
		return d.Conn, nil
	}
	for range 5 {
		dial(t, n.url("moqt", "/"), as(lite.RoleSubscriber))
	}
	n.settled(t, 5)
	eventually(t, "all have spoken", taken(0))
	n.sessions.Setups.SetEach(3)
	for _, scheme := range []string{"moqt", "https", "ws"} {
		if _, err := silent(scheme); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "three places are taken", taken(3))
	for i, scheme := range []string{"moqt", "https", "ws"} {
		c, err := silent(scheme)
		if err == nil { // else it was refused before the dial was over
			select {
			case <-c.Context().Done():
				err = context.Cause(c.Context())
			case <-bounded(t).Done():
				t.Fatal("one too many over", scheme, "is kept")
			}
		}
		var closed *session.CloseError
		if !errors.As(err, &closed) || closed.Code != appCode(503) {
			t.Errorf("one too many over %s: %v, want code %v", scheme, err, appCode(503))
		}
		if got := n.refused("limit_greeting"); got != uint64(i+1) {
			t.Errorf("%d refusals counted, want %d", got, i+1)
		}
	}
}

// An auth API that hangs does not fill the relay with those who wait for its answer.
func TestWaitingForTheAuthAPIIsBounded(t *testing.T) {
	asked, answer := make(chan struct{}, 9), make(chan struct{})
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked <- struct{}{}
		<-answer
		w.Write([]byte(`{"public":{"subscribe":""}}`))
	}))
	defer api.Close()
	n := start(t, func(c *conf.Relay) { c.Auth.Public, c.Auth.API = nil, api.URL })
	n.sessions.Setups.SetEach(1)
	n.sessions.Requests.SetEach(1)
	first := dial(t, n.url("moqt", "/"), as(lite.RoleSubscriber))
	<-asked
	second, err := tryDial(t, n.url("moqt", "/"), as(lite.RoleSubscriber))
	if err == nil {
		<-second.gone
		err = second.why
	}
	var closed *session.CloseError
	if !errors.As(err, &closed) || closed.Code != appCode(503) {
		t.Errorf("a second session: %v, want code %v", err, appCode(503))
	}
	done := make(chan int)
	go func() {
		status := 0
		if res, err := webClient.Get(n.url("http", "/announced")); err == nil {
			res.Body.Close()
			status = res.StatusCode
		}
		done <- status
	}()
	<-asked
	if status, body := get(t, n.url("http", "/announced")); status != 503 {
		t.Errorf("a second request: %d %q, want 503", status, body)
	}
	close(answer)
	if status := <-done; status != 200 {
		t.Errorf("the first request: %d, want 200", status)
	}
	n.settled(t, 1)
	select {
	case <-first.gone:
		t.Error("the first one is gone:", first.why)
	default:
	}
}
