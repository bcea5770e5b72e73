//go:build e2e

package e2e

import (
	"bytes"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestIngestOutlastsRevokedKeys: an encoder with a valid stream key stays on the air through revoke-keys. A kick still
// disconnects it.
func TestIngestOutlastsRevokedKeys(t *testing.T) {
	t.Parallel()
	f, stream, rtmp := startOneServer(t)
	key := f.Call(t, "POST", "/v1/streams/"+stream+"/keys", f.Account, "")["key"].(string)
	encoder := testproc.Start(t, "encoder", testmedia.Encoder(t, "600", "-f", "flv", "rtmp://"+rtmp+"/live/"+key))
	f.AwaitPublisher(t, "east-origin")

	testproc.Run(t, "revoke-keys", f.Control.Command(t, "revoke-keys"))
	testproc.Eventually(t, "the relay accepts the publisher a second time", func() error {
		if !encoder.Running() {
			t.Fatal("the encoder was disconnected")
		}
		if bytes.Count(f.Origin.Tail(), []byte("root="+f.Scope+"/cam ")) < 2 {
			return testproc.ErrNotYet
		}
		return nil
	})
	d := f.Call(t, "POST", "/v1/tokens/viewer", f.Account, `{"stream":"`+stream+`"}`)
	viewer := f.Command("moqmesh", "subscribe", f.Origin.AccountURL(), "--name", "cam", "--media", "--count", "20")
	viewer.Env = append(viewer.Env, "MOQ_JWT="+d["token"].(string))
	if video := testproc.Run(t, "viewer", viewer); !bytes.Contains(video, []byte("avc1")) || !encoder.Running() {
		t.Fatalf("a viewer got %d bytes; the encoder runs: %v", len(video), encoder.Running())
	}

	for _, token := range f.Call(t, "GET", "/v1/tokens", f.Account, "")["tokens"].([]any) {
		if token := token.(map[string]any); token["publisher"] == true {
			f.Call(t, "DELETE", "/v1/tokens/"+token["id"].(string), f.Account, "")
		}
	}
	if err := encoder.Wait(testproc.Timeout); encoder.Running() {
		t.Errorf("a kicked encoder stays connected: %v", err)
	}
}
