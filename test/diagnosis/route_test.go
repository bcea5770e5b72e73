//go:build e2e && linux

package diagnosis

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// makeFilm encodes a film once, so that encoders only have to copy it.
func makeFilm(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "film.mp4")
	args := strings.Fields("-loglevel error -f lavfi -i testsrc2=size=256x144:rate=30 -f lavfi -i sine=sample_rate=48000 -t 20 " +
		"-c:v libx264 -preset ultrafast -b:v 300k -maxrate 300k -bufsize 300k -g 30 -pix_fmt yuv420p -c:a aac -b:a 32k")
	testproc.Run(t, "ffmpeg", exec.Command(testproc.Tool(t, "ffmpeg"), append(args, path)...))
	return path
}

// route is a fleet that carries one stream from an encoder along a chain of relays.
type route struct {
	*testfleet.Fleet
	plan     plan
	film     string
	stream   string
	networks []network // as in the plan

	encoder   *testproc.Process // ffmpeg
	publisher *testproc.Process // "moqmesh publish", if ffmpeg feeds that
	key       string
}

func startRoute(t *testing.T, p plan, film string) *route {
	r := &route{Fleet: testfleet.New(t, testfleet.Options{Edges: p.links}), plan: p, film: film}
	r.addUplink(t)
	for i, relay := range r.Relays {
		r.networks = append(r.networks, newUDPNetwork(t, relay.Addr, p.networks[i+1], p.seed+uint64(i)))
		if i > 0 {
			relay.SetLinks("https://" + r.networks[i].Addr() + "/")
		}
	}
	r.stream = r.StartWithStream(t, controlapi.Fields{"transcode": p.transcoded}).ID
	r.Transcoder.Set(testfleet.Settings{"ladder": []string{"72p:200k"}})
	r.StartServices(t, r.services()...)
	r.key = r.Call(t, "POST", "/v1/streams/"+r.stream+"/keys", r.Account, "")["key"].(string)
	r.startEncoder(t)
	return r
}

func (r *route) addUplink(t *testing.T) {
	shape := r.plan.networks[0]
	switch r.plan.protocol {
	case "rtmp":
		r.networks = append(r.networks, newTCPNetwork(t, r.Ingest.Addr, shape))
	case "srt":
		r.Ingest.Set(testfleet.Settings{"srt": r.Ingest.Addr})
		r.networks = append(r.networks, newUDPNetwork(t, r.Ingest.Addr, shape, r.plan.seed))
	default:
		r.networks = append(r.networks, newUDPNetwork(t, r.Origin.Addr, shape, r.plan.seed))
	}
}

func (r *route) services() (parts []*testfleet.Part) {
	if r.plan.protocol != "moq" {
		parts = append(parts, r.Ingest)
	}
	if r.plan.transcoded {
		parts = append(parts, r.Transcoder)
	}
	return parts
}

func (r *route) startEncoder(t *testing.T) {
	ffmpeg := exec.Command(testproc.Tool(t, "ffmpeg"), "-loglevel", "error", "-re", "-stream_loop", "-1", "-i", r.film, "-c", "copy")
	uplink := r.networks[0].Addr()
	switch r.plan.protocol {
	case "rtmp":
		ffmpeg.Args = append(ffmpeg.Args, "-f", "flv", "rtmp://"+uplink+"/live/"+r.key)
	case "srt":
		ffmpeg.Args = append(ffmpeg.Args, "-f", "mpegts", "srt://"+uplink+"?pkt_size=1316&latency=300000&streamid="+r.key)
	default:
		ffmpeg.Args = append(ffmpeg.Args, "-f", "mpegts", "-flush_packets", "1", "-")
		out, in := testproc.Pipe(t)
		defer out.Close()
		defer in.Close()
		url := fmt.Sprintf("https://%s/%s", uplink, r.Scope)
		publish := r.ClientCommand(r.token(t, "publisher", ""), "publish", url, "--tls-insecure", "--name", "cam", "--media")
		ffmpeg.Stdout, publish.Stdin = in, out
		r.publisher = testproc.Start(t, "publisher", publish)
	}
	r.encoder = testproc.Start(t, "encoder", ffmpeg)
}

// token returns one for a publisher, or for the viewer with a subject.
func (r *route) token(t *testing.T, kind, subject string) string {
	body := controlapi.Fields{"stream": r.stream}
	if subject != "" {
		body["subject"] = subject
	}
	return r.Call(t, "POST", "/v1/tokens/"+kind, r.Account, body)["token"].(string)
}

// endShow stops the encoder as its user would, and waits until the fleet knows. An ingest that is stopped before has cut the show short.
func (r *route) endShow(t *testing.T) {
	lossless := r.plan.networks[0]
	lossless.Loss = 0 // SRT says goodbye only once
	r.networks[0].Reshape(lossless)
	r.encoder.Process.Stop(syscall.SIGINT, testproc.Timeout)
	if r.publisher != nil {
		_ = r.publisher.Wait(testproc.Timeout) // it ends with its input
		return
	}
	testproc.Eventually(t, "the ingest has no encoder", func() error {
		list, err := testfleet.Get(r.Ingest.InternalURL("/encoders"))
		if err == nil && strings.Contains(list, "broadcast") {
			return testproc.ErrNotYet
		}
		return err
	})
}

// flush has all evidence stored, by stopping every part in order. It leaves only the API running, in a new process.
func (r *route) flush(t *testing.T) {
	for _, part := range r.services() {
		part.Stop()
	}
	for i := range r.Relays {
		relay := r.Relays[len(r.Relays)-1-i]
		relay.Stop()
		relay.Agent.Stop()
	}
	r.Control.Stop()
	r.Start(t, r.Control)
}
