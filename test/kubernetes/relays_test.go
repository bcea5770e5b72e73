//go:build e2e && linux

package kubernetes

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// runRelays: relays find each other through the headless Service, and carry a broadcast through an update.
func runRelays(t *testing.T, s *site) {
	workloads := s.workloads(t)
	pods := s.schedule(t, workloads["relay"])
	a, b := pods[0], pods[1]
	s.start(t, a)
	s.start(t, b)
	s.publish(t, "live/one", a)
	moving, staying := s.watch(t, "/", "", "live/one", b, a), s.watch(t, "/", "", "live/one", b)
	var fallbacks struct{ Sessions []object }
	must(t, b.api("internal").call("GET", "/sessions?kind=peer&transport=websocket", nil, &fallbacks))
	if len(fallbacks.Sessions) > 0 {
		t.Errorf("links over WebSocket: %v", fallbacks.Sessions)
	}
	token := resetToken(t, b)
	if bytes.Equal(token, resetToken(t, a)) {
		t.Error("one relay can reset the connections of the other")
	}
	s.update(t, b, staying)
	moving.Await(t, 2*testrelay.StreamGroup)
	moving.Intact(t)
	s.watch(t, "/", "", "live/one", b).Stop() // the new pod has found the other
	if !bytes.Equal(token, resetToken(t, b)) {
		t.Error("the key of stateless resets has changed with the pod")
	}

	renewed := s.issuePublic(t, "PUT")
	s.syncVolumes(t, b)
	testproc.Eventually(t, "the relay shows the renewed certificate", func() error {
		c, err := tls.Dial("tcp", b.addr("https"), &tls.Config{RootCAs: s.ca.Pool(), ServerName: "any.relays.test"})
		if err != nil {
			return err
		}
		if !c.ConnectionState().PeerCertificates[0].Equal(renewed.TLS.Leaf) {
			err = testproc.ErrNotYet
		}
		return errors.Join(err, c.Close())
	})

	ingest := s.schedule(t, workloads["ingest"])[0]
	s.start(t, ingest)
	testproc.Start(t, "encoder", testmedia.Encoder(t, "120", "-f", "flv", "rtmp://"+ingest.addr("rtmp")+"/live/live/obs"))
	s.expectVideo(t, "/", "", "live/obs", b)
	archive, hls := s.schedule(t, workloads["archive"])[0], s.schedule(t, workloads["hls"])[0]
	s.start(t, archive)
	s.start(t, hls)
	expectRecording(t, hls, "/live/obs")
	ingest.process().AwaitLog(t, `"msg":"encoder publishes"`) // JSON, as its Secret says
	ingest.terminate(t)()

	camera := []byte("live/door=rtsp://camera.test/") // announced, but never dialled: nobody watches it
	s.putSecret(t, "POST", "cameras", map[string][]byte{"MOQMESH_INGEST_PULL_ON_DEMAND": camera})
	puller := s.schedule(t, workloads["puller"])[0]
	s.start(t, puller)
	testproc.Eventually(t, "the camera is announced", func() error {
		var routes json.RawMessage
		err := a.api("internal").call("GET", "/routes?format=json", nil, &routes)
		if err == nil && !bytes.Contains(routes, []byte("live/door")) {
			err = fmt.Errorf("routes %s", routes)
		}
		return err
	})
	puller.terminate(t)()
	archive.terminate(t)()

	// A publisher stays until drain_timeout, which is now short, and its broadcast goes on at its other relay.
	s.publish(t, "live/both", b, a)
	testproc.Eventually(t, "the publisher is at the new relay", func() error {
		var list struct{ Sessions []object }
		if err := b.api("internal").call("GET", "/sessions?kind=publisher", nil, &list); err != nil || len(list.Sessions) > 0 {
			return err
		}
		return testproc.ErrNotYet
	})
	moving = s.watch(t, "/", "", "live/both", b, a)
	b.terminate(t)()
	b.process().AwaitLog(t, "drain deadline")
	moving.Await(t, 2*testrelay.StreamGroup)
	moving.Intact(t)
}

// client returns a command of moqmesh for some relays, which it knows by their public certificate.
func (s *site) client(t *testing.T, path, token string, relays []*pod, args ...string) *exec.Cmd {
	args = append(args, "--tls-root", s.caFile, "--tls-host-name", "any.relays.test")
	for _, relay := range relays {
		args = append(args, "https://"+relay.addr("quic")+path)
	}
	cmd := exec.Command(testproc.Program(t, "moqmesh"), args...)
	cmd.Env = append(cmd.Environ(), "MOQ_JWT="+token)
	return cmd
}

// publish announces a synthetic broadcast at all the relays.
func (s *site) publish(t *testing.T, name string, relays ...*pod) {
	t.Helper()
	testproc.Start(t, "publisher", s.client(t, "/", "", relays, "publish", "--name", name, "--track", "video", "--synthetic",
		"--rate", strconv.Itoa(testrelay.StreamRate), "--group-size", strconv.Itoa(testrelay.StreamGroup)))
}

// watch returns a viewer that has received frames from the first relay, and may move to the others.
func (s *site) watch(t *testing.T, path, token, name string, relays ...*pod) testrelay.Viewer {
	t.Helper()
	v := testrelay.Viewer{Came: new(testrelay.Arrivals)}
	cmd := s.client(t, path, token, relays, "subscribe", "--name", name, "--track", "video", "--json", "--max-age", "30s")
	cmd.Stdout = v.Came
	v.Process = testproc.Start(t, "viewer", cmd)
	v.Await(t, 10)
	return v
}

func (s *site) expectVideo(t *testing.T, path, token, name string, relay *pod) {
	t.Helper()
	mp4 := testproc.Run(t, "viewer", s.client(t, path, token, []*pod{relay}, "subscribe", "--name", name, "--media", "--count", "10"))
	if !bytes.Contains(mp4, []byte("avc1")) {
		t.Errorf("a viewer got %d bytes without H.264", len(mp4))
	}
}

// expectRecording waits until an HLS server has a playlist of the recording of a broadcast.
func expectRecording(t *testing.T, hls *pod, path string) {
	t.Helper()
	testproc.Eventually(t, "the recording is served as HLS", func() error { return hls.api("http").call("GET", path+"/.rewind/index.m3u8", nil, nil) })
}

// update upgrades the release, and replaces a relay's pod as a rolling update does. The old relay must stay alive but
// not ready, and serve a viewer who has no other relay until that has left. The new one drains for a second.
func (s *site) update(t *testing.T, relay *pod, viewer testrelay.Viewer, args ...string) {
	t.Helper()
	s.release(t, "upgrade", append(args, "--reuse-values", "--set", "relay.drainSeconds=1")...)
	c := relay.main()
	wait := relay.terminate(t)
	testproc.Eventually(t, "the relay is not ready", func() error {
		err := s.probe(t, relay, c, c.ReadinessProbe)
		if err != nil && strings.Contains(err.Error(), "draining") {
			return nil
		}
		return cmp.Or(err, testproc.ErrNotYet)
	})
	must(t, s.probe(t, relay, c, c.LivenessProbe))
	viewer.Await(t, 10)
	viewer.Stop()
	wait()
	relay.process().AwaitLog(t, "drain complete")

	relay.create(t, s.workloads(t)["relay"])
	s.start(t, relay)
}

// resetToken returns the token with which a relay resets one fixed connection that it does not know. It is in the
// last 16 bytes of the answer to a packet with a short header (RFC 9000, 10.3).
func resetToken(t *testing.T, relay *pod) []byte {
	t.Helper()
	c, err := net.Dial("udp", relay.addr("quic"))
	must(t, err)
	defer func() { _ = c.Close() }()
	must(t, c.SetDeadline(time.Now().Add(testproc.Timeout)))
	packet := bytes.Repeat([]byte{0x40}, 100)
	_, err = c.Write(packet)
	must(t, err)
	n, err := c.Read(packet)
	must(t, err)
	return packet[n-16 : n]
}
