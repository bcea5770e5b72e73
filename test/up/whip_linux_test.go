//go:build e2e

package up

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/pion/webrtc/v4"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testsend"
)

func whipOffer(t *testing.T) string {
	t.Helper()
	pc, err := webrtc.NewPeerConnection(webrtc.Configuration{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = pc.Close() }()
	_, err = pc.AddTransceiverFromKind(webrtc.RTPCodecTypeAudio, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly})
	if err != nil {
		t.Fatal(err)
	}
	offer, err := pc.CreateOffer(nil)
	if err != nil {
		t.Fatal(err)
	}
	return offer.SDP
}

// whipRequest sends a request, checks its status, and returns the response with its body read.
func whipRequest(t *testing.T, status int, method, address, body string, header http.Header) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header = header
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	if text, _ := io.ReadAll(res.Body); res.StatusCode != status {
		t.Fatalf("%s %s: %s: %s; want %d", method, req.URL.Path, res.Status, text, status)
	}
	return res
}

// Every form of a WHIP address works through the front, and so does the address of its session.
func TestWHIPThroughTheFront(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	_, key, _ := strings.Cut(m.Ingest.WHIP, "/whip/")
	var publisher struct{ Token string }
	if _, err := m.api(m.AccountKey).Change(t.Context(), "POST", "/v1/tokens/publisher", controlapi.Fields{"stream": m.Stream}, &publisher); err != nil {
		t.Fatal(err)
	}
	// Each session has a name or a cost of its own, so none waits for the end of the one before.
	name := "tn_" + strings.Split(m.AccountKey, "_")[1] + "/live"
	for path, bearer := range map[string]string{
		"whip/" + name + "/a": publisher.Token, "whip/" + name + "/b?token=" + publisher.Token: "",
		"whip/": key, "whip?cost=1": key, "whip/" + key + "?cost=2": "",
		"whip/whip/" + name + "/c": publisher.Token, "whip/" + name + "/d/whip": publisher.Token, "whip/whip?cost=3": key,
	} {
		header := http.Header{"Content-Type": {"application/sdp"}}
		if bearer != "" {
			header.Set("Authorization", "Bearer "+bearer)
		}
		created := whipRequest(t, http.StatusCreated, "POST", m.API+path, whipOffer(t), header)
		session, err := created.Location()
		if err != nil {
			t.Fatal(err)
		}
		root := *created.Request.URL
		root.Path = "/"
		if byOBS, err := root.Parse(created.Header.Get("Location")); err != nil || byOBS.Path != session.Path {
			t.Errorf("OBS, which resolves against the root, finds the session at %v instead of %v", byOBS, session)
		}
		whipRequest(t, http.StatusNoContent, "PATCH", session.String(), "", http.Header{
			"Content-Type": {"application/trickle-ice-sdpfrag"}, "If-Match": {created.Header.Get("ETag")},
		})
		whipRequest(t, http.StatusOK, "DELETE", session.String(), "", http.Header{})
	}
}

// An account's own limit reaches the ingest, whose encoders are then told why they are refused.
func TestAccountLimitReachesTheIngest(t *testing.T) {
	t.Parallel()
	m := newUpMachine(t)
	m.start(t, append([]string{"up"}, m.ports...)...)
	operator := m.api(strings.TrimSpace(golden.Read(t, m.dir+"/secrets/operator.key")))
	if err := operator.Account("tn_"+strings.Split(m.AccountKey, "_")[1]).Change(t.Context(), controlapi.Fields{"max_broadcasts": 1}); err != nil {
		t.Fatal(err)
	}
	offer, cost := whipOffer(t), 0
	testproc.Eventually(t, "a further broadcast is refused", func() error {
		cost++ // each cost is a broadcast of its own
		_, err := testsend.Post(t, fmt.Sprint(m.Ingest.WHIP, "?cost=", cost))(offer)
		if err == nil || !strings.Contains(err.Error(), "429 Too Many Requests: the account is at its limit of broadcasts (1)") {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
}
