package interop

import (
	"bytes"
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// encode sends a small picture to an ingest, at its own pace, for seconds.
func encode(t *testing.T, seconds string, to ...string) *exec.Cmd {
	t.Helper()
	return exec.Command(tool(t, "ffmpeg"), append([]string{"-loglevel", "error", "-re", "-f", "lavfi", "-i", "testsrc2=size=320x180:rate=10", "-t", seconds,
		"-c:v", "libx264", "-preset", "ultrafast", "-g", "10", "-pix_fmt", "yuv420p"}, to...)...)
}

// TestIngestRefuses: an encoder with a wrong key ends at once, with the reason where its protocol has one. Nobody hears of its
// broadcast, and no log has the key.
func TestIngestRefuses(t *testing.T) {
	t.Parallel()
	r := startRelay(t, relayConfig{public: "open/**"})
	rtmp, srt := freeAddr(t), freeAddr(t)
	in := startIngest(t, r, "--rtmp", rtmp, "--srt", srt)
	for _, tc := range []struct {
		name, reason string
		to           []string
	}{
		{"a name that the grant lacks", "does not allow", []string{"-f", "flv", "rtmp://" + rtmp + "/live/closed/cam"}},
		{"a wrong token", "refuses the token", []string{"-f", "flv", "rtmp://" + rtmp + "/live/open/cam?token=not-a-token"}},
		{"a stream key without an API", "need the setting api", []string{"-f", "flv", "rtmp://" + rtmp + "/live/sk_not-a-key"}},
		{"a wrong token over SRT", "", []string{"-f", "mpegts", "srt://" + srt + "?streamid=publish:open/cam:not-a-token"}},
	} {
		p := start(t, "encoder", encode(t, "60", tc.to...))
		if err := p.wait(timeout); p.running() || err == nil || !bytes.Contains(p.tail(), []byte(tc.reason)) {
			t.Errorf("%s: %v, want an error with %q:\n%s", tc.name, err, tc.reason, p.tail())
		}
	}
	if list, err := r.get("/announced"); err != nil || strings.TrimSpace(list) != "" {
		t.Errorf("announced: %q, %v, want nothing", list, err)
	}
	if log := string(in.tail()); strings.Contains(log, "not-a-") {
		t.Errorf("a key is in the log:\n%s", log)
	}
}

// TestIngestStreamKey: an encoder with nothing but a stream key publishes that key's stream, until the key is withdrawn.
func TestIngestStreamKey(t *testing.T) {
	t.Parallel()
	origin, edge, admin := freeAddr(t), freeAddr(t), freeAddr(t)
	p := startPlane(t, origin, edge)
	p.agent("east-origin", admin)
	p.relay("east-origin", origin, admin, p.nodeToken(origin))
	account := p.must("POST", "/v1/accounts", controlOperator, "")["key"].(string)
	stream := p.must("POST", "/v1/streams", account, `{"namespace":"demo/cam","public":true}`)["id"].(string)
	key := p.must("POST", "/v1/streams/"+stream+"/keys", account, "")

	rtmp := freeAddr(t)
	in := start(t, "ingest", exec.Command(ourProgram(t, "moqmesh-ingest"), "--api", "http://"+p.addr, "--tls-insecure", "--rtmp", rtmp))
	publishes := func() bool { return bytes.Contains(in.tail(), []byte("broadcast=demo/cam")) }
	var encoder *process
	eventually(t, "the relay has heard of the account, and takes the encoder", func() error {
		encoder = start(t, "encoder", encode(t, "120", "-f", "flv", "rtmp://"+rtmp+"/live/"+key["key"].(string)))
		for range 100 {
			if err := encoder.wait(100 * time.Millisecond); !encoder.running() {
				return errors.Join(err, errNotYet)
			}
			if publishes() {
				return nil
			}
		}
		encoder.stop()
		return errNotYet
	})
	d := p.must("POST", "/v1/play/"+stream+"/admit", "", "")
	url := strings.Replace(d["relays"].([]any)[0].(map[string]any)["url"].(string), edge, origin, 1) // no edge runs
	viewer := exec.Command(ourProgram(t, "moqmesh"), "subscribe", url, "--tls-insecure", "--name", d["broadcast"].(string),
		"--media", "--count", "10")
	viewer.Env = append(viewer.Environ(), "MOQ_JWT="+d["token"].(string))
	if film := run(t, "viewer", viewer); !bytes.Contains(film, []byte("avc1")) {
		t.Errorf("a viewer got %d bytes without H.264", len(film))
	}

	p.must("DELETE", "/v1/streams/"+stream+"/keys/"+key["id"].(string), account, "")
	if err := encoder.wait(timeout); encoder.running() || err == nil {
		t.Errorf("an encoder whose key was withdrawn: %v, want that it is disconnected", err)
	}
	if bytes.Contains(in.tail(), []byte("sk_")) {
		t.Errorf("the key is in the log:\n%s", in.tail())
	}
}
