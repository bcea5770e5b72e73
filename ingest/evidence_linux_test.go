package ingest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/diagnosis"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// evidenceAPI is a control API that keeps the series that it is sent.
type evidenceAPI struct {
	mu     sync.Mutex
	byPath map[string]*evidence.Series
}

func (a *evidenceAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var sent apitypes.ServiceUpload
	if err := json.NewDecoder(r.Body).Decode(&sent); err == nil && sent.Evidence != nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		for _, s := range sent.Evidence.Series {
			if a.byPath[s.Path] == nil {
				a.byPath[s.Path] = new(evidence.Series)
			}
			a.byPath[s.Path].Extend(s)
		}
	}
	_, _ = io.WriteString(w, `{"rev":"1","stored":true}`)
}

// ended waits for the end of a broadcast's series.
func (a *evidenceAPI) ended(t *testing.T, path string) (s evidence.Series) {
	t.Helper()
	testproc.EventuallyWithin(t, time.Minute, "the series ends", func() error {
		a.mu.Lock()
		defer a.mu.Unlock()
		if found := a.byPath[path]; found != nil && found.Ended {
			s = *found
			return nil
		}
		return testproc.ErrNotYet
	})
	return s
}

// show is ffmpeg on its way to an ingest, through a line that can be spoiled.
type show struct {
	t       *testing.T
	args    []string
	encoder *testproc.Process
	udp     *udpproxy.Proxy
	tcpRate atomic.Int64 // in bytes a second; 0 = no limit
}

func (s *show) start(readRate string) {
	args := slices.Concat([]string{"-v", "error", "-nostdin", "-readrate", readRate}, s.args)
	s.encoder = testproc.Start(s.t, "ffmpeg", exec.Command(testproc.Tool(s.t, "ffmpeg"), args...))
}

func (s *show) signal(sig syscall.Signal) {
	if err := syscall.Kill(s.encoder.PID(), sig); err != nil {
		s.t.Fatal(err)
	}
}

// overTCP returns the address of a proxy that passes on at most s.tcpRate.
func (s *show) overTCP(server string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = l.Close() })
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go s.forward(client, server)
		}
	}()
	return l.Addr().String()
}

func (s *show) forward(client net.Conn, server string) {
	defer client.Close()
	to, err := net.Dial("tcp", server)
	if err != nil {
		return
	}
	defer to.Close()
	go func() { _, _ = io.Copy(client, to) }()
	segment := make([]byte, 1448)
	for n, err := client.Read(segment); err == nil; n, err = client.Read(segment) {
		if rate := s.tcpRate.Load(); rate > 0 {
			time.Sleep(time.Duration(n) * time.Second / time.Duration(rate))
		}
		_, _ = to.Write(segment[:n])
	}
}

func (s *show) overUDP(server string) string {
	var err error
	s.udp, err = udpproxy.Listen(udpproxy.Config{Server: server, Up: goodLine, Down: goodLine})
	if err != nil {
		s.t.Fatal(err)
	}
	go func() { _ = s.udp.Run(s.t.Context()) }()
	return s.udp.Addr()
}

var goodLine = netpath.Shape{Delay: 10 * time.Millisecond}

const (
	// The clip has about 100 kB a second.
	showSeconds, narrowRate = "9", 30_000
	faultTime               = 3 * time.Second
)

func freeze(s *show) {
	s.signal(syscall.SIGSTOP)
	time.Sleep(faultTime)
	s.signal(syscall.SIGCONT)
}

func narrow(s *show) {
	if s.udp != nil {
		s.udp.Up.Reshape(netpath.Shape{Delay: goodLine.Delay, Rate: narrowRate / 4, Queue: 10_000})
		defer s.udp.Up.Reshape(goodLine)
	}
	s.tcpRate.Store(narrowRate)
	defer s.tcpRate.Store(0)
	time.Sleep(faultTime)
}

func restart(s *show) {
	s.encoder.Kill()
	time.Sleep(faultTime)
	s.start("1")
}

// TestEvidence: what the ingest uploads about ffmpeg lets the rule tell a late encoder from a poor uplink. A busy machine makes
// any encoder late, so only the long form demands that a healthy show has no fault at all.
func TestEvidence(t *testing.T) {
	testtool.Slow(t)
	const encoder, uplink = apitypes.PlaceEncoder, apitypes.PlaceUplink
	cases := []struct {
		protocol, name, readRate string
		fault                    func(*show)
		want                     apitypes.Place
		short                    bool
	}{
		{"rtmp", "ends", "1", nil, "", true},
		{"rtmps", "ends", "1", nil, "", false},
		{"srt", "ends", "1", nil, "", true},
		{"rtmp", "quits", "1", func(s *show) { s.signal(syscall.SIGINT) }, "", false},
		{"srt", "quits", "1", func(s *show) { s.signal(syscall.SIGINT) }, "", false},
		{"rtmp", "killed", "1", func(s *show) { s.encoder.Kill() }, "", false},
		{"rtmp", "restarts", "1", restart, encoder, false},
		{"rtmp", "frozen", "1", freeze, encoder, true},
		{"rtmps", "frozen", "1", freeze, encoder, false},
		{"srt", "frozen", "1", freeze, encoder, false},
		{"rtmp", "slow", "0.7", nil, encoder, false},
		{"rtmps", "slow", "0.7", nil, encoder, false},
		{"srt", "slow", "0.7", nil, encoder, false},
		{"rtmp", "skips", "1", nil, encoder, false},
		{"srt", "skips", "1", nil, encoder, false},
		{"rtmp", "narrow", "1", narrow, uplink, true},
		{"rtmps", "narrow", "1", narrow, uplink, true},
		{"srt", "narrow", "1", narrow, uplink, false},
		{"srt", "cut", "1", func(s *show) { s.udp.Cut(faultTime) }, uplink, true},
	}
	dir := t.TempDir()
	clip, pem, key := filepath.Join(dir, "clip.mp4"), filepath.Join(dir, "both.pem"), filepath.Join(dir, "key")
	testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields("-v error -f lavfi -i testsrc2=s=320x180:r=25 -f lavfi -i sine "+
		"-t "+showSeconds+" -c:v libx264 -preset ultrafast -g 25 -b:v 700k -c:a aac "+clip)...))
	cert, private, err := certs.SelfSigned([]string{"127.0.0.1"}, time.Now())
	if err := errors.Join(err, os.WriteFile(pem, append(cert, private...), 0o600), os.WriteFile(key, []byte("a-meter-key-0123456789abcdef"), 0o600)); err != nil {
		t.Fatal(err)
	}
	api := &evidenceAPI{byPath: make(map[string]*evidence.Series)}
	control := httptest.NewServer(api)
	t.Cleanup(control.Close)
	server, log := start(t, Config{
		Connect: startRelay(t.Context(), t), RTMP: "127.0.0.1:0", RTMPS: "127.0.0.1:0", SRT: "127.0.0.1:0",
		API: control.URL, APIKeyFile: key, Member: memberconf.Config{ID: "in1"}, TLS: TLS{Insecure: true, Cert: []string{pem}, Key: []string{pem}},
	})

	var shows sync.WaitGroup
	defer shows.Wait()
	for _, c := range cases {
		name := c.protocol + "-" + c.name
		run := func(t *testing.T) {
			if !c.short {
				testtool.LongOnly(t)
			}
			s, addr := &show{t: t, args: []string{"-i", clip, "-c", "copy", "-f"}}, addrOf(t, log, c.protocol)
			if c.name == "skips" { // the fourth and fifth second
				s.args = slices.Insert(s.args, 2, "-bsf:v", `noise=drop=between(n\,75\,124)`)
			}
			if c.protocol == "srt" {
				s.args = append(s.args, "mpegts", "srt://"+s.overUDP(addr)+"?streamid="+name)
			} else {
				if c.want == uplink {
					addr = s.overTCP(addr)
				}
				s.args = append(s.args, "flv", c.protocol+"://"+addr+"/live/"+name)
			}
			s.start(c.readRate)
			if c.fault != nil {
				awaitFrameRate(t, server, name)
				c.fault(s)
			}
			series := api.ended(t, name)
			expectFormat(t, series, c.protocol)
			expectPlace(t, series, c.want)
		}
		shows.Go(func() { t.Run(name, run) })
	}
}

// awaitFrameRate returns once a second of video has arrived.
func awaitFrameRate(t *testing.T, s *Server, name string) {
	t.Helper()
	testproc.Eventually(t, "/encoders has a frame rate", func() error {
		for _, e := range s.encoders(time.Now()) {
			if e.Broadcast == name && len(e.Tracks) > 0 && e.Tracks[0].FrameRate > 0 {
				return nil
			}
		}
		return testproc.ErrNotYet
	})
}

func expectFormat(t *testing.T, s evidence.Series, protocol string) {
	t.Helper()
	e, total := s.Encoder, s.Total()
	if e == nil || len(e.Tracks) != 2 {
		t.Fatalf("the encoder is %+v, want two tracks", e)
	}
	video, audio := e.Tracks[0], e.Tracks[1]
	got := fmt.Sprint(e.Protocol, " ", video.Codec[:4], " ", video.Width, video.Height, " ", audio.Codec, " ", audio.SampleRate)
	if want := protocol + " avc1 320 180 mp4a.40.2 44100"; got != want || video.FrameRate == 0 || total.StalledMs+total.LostPackets == 0 && video.FrameRate != 25 {
		t.Errorf("the encoder is %s at %v frames a second, want %s at 25", got, video.FrameRate, want)
	}
	if !s.SeesNetwork || total.Frames == 0 || total.Bytes == 0 || total.Packets == 0 || total.MinRTTMs == 0 {
		t.Errorf("figures are missing from %+v", total)
	}
}

// expectPlace asks the rule, leaving out the load: that is the test's own.
func expectPlace(t *testing.T, s evidence.Series, want apitypes.Place) {
	t.Helper()
	for i := range s.Samples {
		s.Samples[i].Load = evidence.Load{}
	}
	total, now := s.Total(), time.Now()
	answer := diagnosis.Stream(diagnosis.Question{From: time.UnixMilli(total.From), To: now, Now: now.Add(diagnosis.Settle)}, []evidence.Series{s})
	samples, _ := json.Marshal(s.Samples)
	t.Logf("%s: %s", answer.Summary, samples)
	switch {
	case want != "" && answer.Place != want:
		t.Errorf("the place is %q, want %s", answer.Place, want)
	case want == "" && testtool.Long && (total.StalledMs > 0 || total.Impaired()):
		t.Error("a healthy show has trouble")
	}
}
