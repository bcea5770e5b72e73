package ingest

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	srt "github.com/datarhei/gosrt"
	"github.com/datarhei/gosrt/circular"
	"github.com/datarhei/gosrt/packet"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

func page(t *testing.T, s *Server, path string) string {
	t.Helper()
	w := httptest.NewRecorder()
	s.inside(t.Context()).ServeHTTP(w, httptest.NewRequest("GET", path, nil))
	return w.Body.String()
}

// lossySRT delivers the packets with these numbers.
type lossySRT struct {
	srt.Conn
	numbers []uint32
}

func (c *lossySRT) ReadPacket() (packet.Packet, error) {
	if len(c.numbers) == 0 {
		return nil, io.EOF
	}
	p := packet.NewPacket(nil)
	p.Header().PacketSequenceNumber, c.numbers = circular.New(c.numbers[0], packet.MAX_SEQUENCENUMBER), c.numbers[1:]
	p.SetData([]byte{1})
	return p, nil
}

// TestMetrics: an encoder sends 10 kB a second with a key frame every 6 s, and loses packets. The manual lists every series.
func TestMetrics(t *testing.T) {
	var text string
	synctest.Test(t, func(t *testing.T) {
		log := new(testlog.Log)
		b := offline(t, log.Logger())
		s := &Server{log: log.Logger(), room: newRoom(1<<30, limitSettings{}), live: map[string]*broadcast{"cam": b}}
		e, _ := b.take(t.Context(), func() {})
		s.publishes(e, "srt", host(1))
		in := newRTMPTracks(e)
		_ = in.takeVideo(0, flvPacket{codec: "avc1", config: true, data: []byte(avcC)})
		for n := range 40 {
			frame := []byte(idr(4996 - 8 - len(testSPS+testPPS))) // it gets the parameter sets
			if n%12 != 0 {
				frame = []byte(idr(4996))
				frame[4] = 0x41
			}
			if err := in.takeVideo(time.Duration(n)*time.Second/2, flvPacket{codec: "avc1", data: frame}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second / 2)
		}
		r := &srtReader{conn: &lossySRT{numbers: []uint32{packet.MAX_SEQUENCENUMBER - 1, 1, 2}}, to: e, idle: time.NewTimer(0)}
		if got, _ := io.ReadAll(r); len(got) != 3 {
			t.Errorf("read %d bytes, want 3", len(got))
		}
		var numbers sequence
		lose(e, numbers.missing(65_534)+numbers.missing(2)+numbers.missing(3))
		text = page(t, s, "/metrics")
		if n := log.Count(warnKeys.Advice); n != 1 {
			t.Errorf("the warning is logged %d times, want once", n)
		}
		time.Sleep(time.Minute)
		if rate := s.encoders(time.Now())[0].Bitrate; rate != 0 {
			t.Errorf("%d bit/s of a silent encoder", rate)
		}
	})
	const labels = `{broadcast="cam",cost="0",kind="srt",root=""`
	for _, want := range []string{
		"bits_per_second" + labels + "} 80000", "key_interval_seconds" + labels + "} 6", "lost_packets_total" + labels + "} 5",
		"warnings_total" + labels + `,warning="key_interval"} 3`, "warnings_total" + labels + `,warning="packet_loss"} 2`,
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s in:\n%s", want, text[strings.Index(text, "moqmesh"):])
		}
	}
	table := "| series | type | meaning |\n|---|---|---|\n"
	for _, m := range regexp.MustCompile(`# HELP (moqmesh_\S+) (.*)\n# TYPE \S+ (.*)`).FindAllStringSubmatch(text, -1) {
		table += fmt.Sprintf("| `%s` | %s | %s |\n", m[1], m[3], m[2])
	}
	golden.Table(t, "../docs/reference/ingest.md", "series", table)
}

// addrOf is the address of a listener.
func addrOf(t *testing.T, log *testlog.Log, kind string) string {
	t.Helper()
	awaitLog(t, log, "kind="+kind+" addr=")
	return regexp.MustCompile("kind=" + kind + ` addr=(\S+)`).FindStringSubmatch(log.String())[1]
}

// TestRTMPS: an encoder publishes over TLS, and the internal listener shows it.
func TestRTMPS(t *testing.T) {
	cert, key, err := certs.SelfSigned([]string{"127.0.0.1"}, time.Now())
	file := filepath.Join(t.TempDir(), "both.pem")
	if err == nil {
		err = os.WriteFile(file, append(cert, key...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	_, log := start(t, Config{
		Connect: startRelay(t.Context(), t), RTMPS: "127.0.0.1:0", InternalListen: "127.0.0.1:0",
		TLS: TLS{Insecure: true, Cert: []string{file}, Key: []string{file}},
	})
	trust, err := certs.ClientTLS(t.Context(), certs.ClientConfig{Roots: []string{file}})
	if err != nil {
		t.Fatal(err)
	}
	conn, err := tls.Dial("tcp", addrOf(t, log, "rtmps"), trust)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write(slices.Concat(handshake, prelude("cam"), video(0, videoConfig), video(0, videoFrame+idr(1)), video(2000, videoFrame+idr(1)))); err != nil {
		t.Fatal(err)
	}
	get := func(path string) []byte {
		defer http.DefaultClient.CloseIdleConnections()
		answer, err := http.Get("http://" + addrOf(t, log, "internal") + path)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, _ := io.ReadAll(answer.Body)
		return body
	}
	if ready := string(get("/ready")); ready != "ok\n" {
		t.Errorf("/ready: %s", ready)
	}
	testproc.Eventually(t, "the encoder is listed", func() error {
		var all []encoderStatus
		if err := json.Unmarshal(get("/encoders"), &all); err != nil || len(all) != 1 || all[0].Kind != "rtmps" || all[0].KeyInterval != 2 {
			return fmt.Errorf("%+v, %w", all, err)
		}
		return nil
	})
}
