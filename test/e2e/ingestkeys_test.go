//go:build e2e

package e2e

import (
	"bytes"
	"errors"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestIngestRefuses: an encoder with a wrong key ends at once, with the reason where its protocol has one. Nobody hears of its
// broadcast, and no log has the key.
func TestIngestRefuses(t *testing.T) {
	t.Parallel()
	r := testrelay.Start(t, testrelay.Config{Public: "open/**"})
	rtmp, srt := testproc.FreeAddr(t), testproc.FreeAddr(t)
	in := testmedia.StartIngest(t, r, "--rtmp", rtmp, "--srt", srt)
	for _, tc := range []struct {
		name, reason string
		to           []string
	}{
		{"a name that the grant lacks", "does not allow", []string{"-f", "flv", "rtmp://" + rtmp + "/live/closed/cam"}},
		{"a wrong token", "refuses the token", []string{"-f", "flv", "rtmp://" + rtmp + "/live/open/cam?token=not-a-token"}},
		{"a stream key without an API", "need the setting api", []string{"-f", "flv", "rtmp://" + rtmp + "/live/sk_not-a-key"}},
		{"a wrong token over SRT", "", []string{"-f", "mpegts", "srt://" + srt + "?streamid=publish:open/cam:not-a-token"}},
	} {
		p := testproc.Start(t, "encoder", testmedia.Encoder(t, "60", tc.to...))
		if err := p.Wait(testproc.Timeout); p.Running() || err == nil || !bytes.Contains(p.Tail(), []byte(tc.reason)) {
			t.Errorf("%s: %v, want an error with %q:\n%s", tc.name, err, tc.reason, p.Tail())
		}
	}
	if list, err := r.Get("/announced"); err != nil || strings.TrimSpace(list) != "" {
		t.Errorf("announced: %q, %v, want nothing", list, err)
	}
	if log := string(in.Tail()); strings.Contains(log, "not-a-") {
		t.Errorf("a key is in the log:\n%s", log)
	}
}

// TestIngestStreamKey: an encoder with nothing but a stream key publishes that key's stream, until the key is withdrawn.
func TestIngestStreamKey(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{})
	f.Start(t, f.Control)
	stream := f.OpenAccount(t, `{"namespace":"demo/cam","public":true}`)
	f.StartRelays(t)
	key := f.Call(t, "POST", "/v1/streams/"+stream+"/keys", f.Account, "")

	in, rtmp := f.Ingest, f.Ingest.Addr
	in.Set(testfleet.Settings{ // the API's URL is all that an ingest needs for stream keys
		"connect.urls": nil, "api.key_file": nil, "member.id": nil, "member.region": nil, "member.urls": nil,
	})
	f.Start(t, in)
	publishes := func() bool { return regexp.MustCompile(`encoder publishes.*broadcast=demo/cam`).Match(in.Tail()) }
	var encoder *testproc.Process
	testproc.Eventually(t, "the relay has heard of the account, and takes the encoder", func() error {
		encoder = testproc.Start(t, "encoder", testmedia.Encoder(t, "120", "-f", "flv", "rtmp://"+rtmp+"/live/"+key["key"].(string)))
		for range 100 {
			if err := encoder.Wait(100 * time.Millisecond); !encoder.Running() {
				return errors.Join(err, testproc.ErrNotYet)
			}
			if publishes() {
				return nil
			}
		}
		encoder.Stop()
		return testproc.ErrNotYet
	})
	d := f.Call(t, "POST", "/v1/play/"+stream+"/admit", "", "")
	url := d["relays"].([]any)[0].(map[string]any)["url"].(string)
	viewer := exec.Command(testproc.Program(t, "moqmesh"), "subscribe", url, "--tls-insecure", "--name", d["broadcast"].(string),
		"--media", "--count", "10")
	viewer.Env = append(viewer.Environ(), "MOQ_JWT="+d["token"].(string))
	if film := testproc.Run(t, "viewer", viewer); !bytes.Contains(film, []byte("avc1")) {
		t.Errorf("a viewer got %d bytes without H.264", len(film))
	}

	f.Call(t, "DELETE", "/v1/streams/"+stream+"/keys/"+key["id"].(string), f.Account, "")
	if err := encoder.Wait(testproc.Timeout); encoder.Running() || err == nil {
		t.Errorf("an encoder whose key was withdrawn: %v, want that it is disconnected", err)
	}
	if bytes.Contains(in.Tail(), []byte("sk_")) {
		t.Errorf("the key is in the log:\n%s", in.Tail())
	}
}
