//go:build e2e

package noisy

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// framesPerGroup is two seconds of video.
const framesPerGroup = 60

// clip is a file with eight seconds of video and audio, which encoders repeat without encoding them again.
type clip string

// encodeClip encodes noise, so that the bitrate is really reached. The audio goes through a file of its own, which has no
// encoder delay, and 375 of its frames last exactly as long as the video.
func encodeClip(t *testing.T, bitrate int) clip {
	audio, file := filepath.Join(t.TempDir(), "audio.aac"), filepath.Join(t.TempDir(), "clip.mp4")
	testproc.Run(t, "ffmpeg", ffmpeg(t, "-f lavfi -i sine=sample_rate=48000 -frames:a 375 -c:a aac -ac 2", audio))
	video := fmt.Sprintf("-c:v libx264 -preset ultrafast -g %d -pix_fmt yuv420p -b:v %d -maxrate %[2]d -bufsize %d", framesPerGroup, bitrate, bitrate/4)
	args := slices.Concat([]string{audio}, strings.Fields(video), []string{"-c:a", "copy", "-t", "8", file})
	testproc.Run(t, "ffmpeg", ffmpeg(t, "-f lavfi -i testsrc2=size=640x360:rate=30,noise=alls=30:allf=t -i", args...))
	return clip(file)
}

func ffmpeg(t *testing.T, options string, more ...string) *exec.Cmd {
	return exec.Command(testproc.Tool(t, "ffmpeg"), append(strings.Fields("-loglevel error "+options), more...)...)
}

// send starts an encoder that repeats the clip at a multiple of its real speed.
func (c clip) send(t *testing.T, speed int, rtmp string) *testproc.Process {
	return testproc.Start(t, "encoder", ffmpeg(t, fmt.Sprintf("-readrate %d -stream_loop -1 -i", speed), string(c), "-c", "copy", "-f", "flv", rtmp))
}

// account is a customer of a server.
type account struct {
	server *server
	scope  string
	api    *controlapi.Client // with the account's key
	known  bool               // the relay has learnt of the account
}

func (s *server) addAccount(t *testing.T, name string) *account {
	a, _, err := s.api(s.OperatorKey).AddAccount(t.Context(), controlapi.Fields{"name": name, "max_transcoded_streams": 10})
	must(t, err)
	return &account{server: s, scope: a.Scope, api: s.api(a.Key)}
}

// setLimits changes the account as the operator.
func (a *account) setLimits(t *testing.T, limits controlapi.Fields) {
	must(t, a.server.api(a.server.OperatorKey).Account(a.scope).Change(t.Context(), limits))
}

// stream is a private stream with its key, and a token for each role.
type stream struct {
	*account
	controlapi.Stream
	viewerToken, publisherToken string
}

// addStream creates a stream with some of its switches on, such as "record".
func (a *account) addStream(t *testing.T, name string, switches ...string) *stream {
	fields := controlapi.Fields{"namespace": name, "with_key": true}
	for _, on := range switches {
		fields[on] = true
	}
	created, _, err := a.api.AddStream(t.Context(), "", fields)
	must(t, err)
	token := func(role string) string {
		var issued struct{ Token string }
		request := controlapi.Fields{"stream": created.ID, "ttl_s": 3600, "ends_at": time.Now().Add(time.Hour).Unix()}
		if a.server.released {
			delete(request, "ends_at")
		}
		_, err := a.api.Change(t.Context(), http.MethodPost, "/v1/tokens/"+role, request, &issued)
		must(t, err)
		return issued.Token
	}
	s := &stream{a, created, token("viewer"), token("publisher")}
	if !a.known {
		testproc.Eventually(t, "the relay knows the account", func() error {
			_, err := getOK(t.Context(), http.DefaultClient, a.server.API+"announced/"+a.scope+"?jwt="+s.viewerToken)
			return err
		})
		a.known = true
	}
	return s
}

func (s *stream) relayURL(token string) string {
	return strings.Replace(s.server.Relay, "https", "moqt", 1) + s.scope + "?jwt=" + token
}

func (s *stream) playlistURL() string {
	return strings.Replace(s.HLS, apitypes.TokenPlaceholder, s.viewerToken, 1)
}

// selfSigned accepts the certificate of a server without a name.
func selfSigned() *tls.Config { return &tls.Config{InsecureSkipVerify: true} }

// connection is one session with the relay. It does not reconnect.
type connection struct {
	*moq.Origin
	open context.Context // ends with the session, and has the reason as its cause
}

// connect opens a session that lasts until the test ends. It stores only the first bytes of what it receives.
func (s *stream) connect(t *testing.T, role lite.Role, expect ...string) (connection, error) {
	token, cache := s.viewerToken, moq.NewHeadCache(0, 4096)
	if role == lite.RolePublisher {
		token = s.publisherToken
	}
	origin := moq.NewOrigin(session.RandomID(), cache)
	c, err := client.Dial(t.Context(), s.relayURL(token), client.Config{
		Dial: transport.DialConfig{TLS: selfSigned(), Timeout: testproc.Timeout}, Origin: origin, Role: role, Expect: expect,
	})
	if err != nil {
		return connection{}, err
	}
	open, closed := context.WithCancelCause(context.Background())
	background(t, func(ctx context.Context) { closed(c.Run(ctx)) })
	return connection{origin, open}, nil
}

// find opens a viewer's session, and waits for a broadcast. Like a player, it comes back while the relay is too busy.
func (s *stream) find(t *testing.T, path string) (c connection, b *moq.Broadcast) {
	t.Helper()
	testproc.Eventually(t, "a viewer finds "+path, func() (err error) {
		var hidden []string
		if strings.Contains(path, "/.") {
			hidden = []string{path}
		}
		if c, err = s.connect(t, lite.RoleSubscriber, hidden...); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(c.open, testproc.Timeout)
		defer cancel()
		b, _, err = client.Find(ctx, c.Origin, path)
		return err
	})
	return c, b
}

// publish announces the stream's broadcast with tracks that have no groups yet, and opens a viewer's session for it.
func (s *stream) publish(t *testing.T, tracks int) (publisher connection, writers []*moq.TrackWriter, received *moq.Broadcast) {
	publisher, err := s.connect(t, lite.RolePublisher)
	must(t, err)
	b := moq.NewBroadcast(publisher.Cache(), nil)
	for i := range tracks {
		w, err := b.Create(fmt.Sprint(i), moq.TrackInfo{MaxAge: moq.Unlimited, Timescale: 1000})
		must(t, err)
		writers = append(writers, w)
	}
	publisher.Publish(s.Namespace, b)
	_, received = s.find(t, s.Namespace)
	return publisher, writers, received
}
