package mediabench

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// historyHours is the length of a history.
const historyHours = 30 * 24

// feedCache is what the publishers of a benchmark keep, in bytes: 30 s of each play of the film.
const feedCache = 128 << 20

// ourRecorder is moqmesh-archive at a relay, which runs with the load.
type ourRecorder struct {
	film          *film
	relay, listen string
	fed           bool
}

func (*ourRecorder) name() string { return "moqmesh-archive" }

func (r *ourRecorder) prepare(ctx context.Context, p *programs) error {
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		return err
	}
	r.relay, r.listen = addrs[0], addrs[1]
	return p.startRelay(ctx, r.relay, "--internal-peer", "127.0.0.1", "--cache-capacity", "256MiB")
}

func (r *ourRecorder) start(ctx context.Context, p *programs) (*launch.Process, error) {
	cmd := p.command(ctx, p.cfg.ServerCPUs, p.program("moqmesh-archive"), "--connect", "moqt://"+r.relay+"/", "--connect-tls-insecure", "--folder", p.folder(),
		"--record", "cam*", "--retention-min-free", "0", "--linger", "0", "--listen", r.listen, "--auth-public", "**/.rewind/*")
	return p.start(ctx, r.name(), cmd, r.listen)
}

func (r *ourRecorder) feed(ctx context.Context, p *programs, broadcasts int) error {
	if r.fed { // publishers do not notice that the archive was away
		return nil
	}
	r.fed = true
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(feedCache))
	// One session stands for all encoders, and has the limits of them all.
	limits := session.Limits{QueueBytes: feedCache, Subscriptions: broadcasts * session.DefaultLimits.Subscriptions, Requests: broadcasts * session.DefaultLimits.Requests}
	cfg := client.Config{Origin: origin, Role: lite.RolePublisher, Limits: limits}
	cfg.Dial.TLS = &tls.Config{InsecureSkipVerify: true}                          // our own relay, on loopback
	p.feeding.Go(func() { _ = client.Run(ctx, "moqt://"+r.relay+"/", cfg, nil) }) // until ctx ends
	return r.film.publish(ctx, p, origin, broadcasts)
}

func (r *ourRecorder) lost(ctx context.Context) (time.Duration, error) {
	clip, err := download(ctx, "http://"+r.listen+"/clip/"+camera(0))
	if err != nil {
		return 0, err
	}
	got, err := parseFilm(bytes.NewReader(clip))
	if err != nil {
		return 0, err
	}
	return max(got.length-r.film.length*time.Duration(got.frames)/time.Duration(r.film.frames), 0), nil
}

// makeHistory records a chunk in each hour for one broadcast. The others get copies of its manifests alone: a start and a listing
// read nothing else.
func (r *ourRecorder) makeHistory(ctx context.Context, folder string, broadcasts int) (string, error) {
	if err := archivetest.SeedHistory(ctx, folder, "old0", historyHours); err != nil {
		return "", err
	}
	manifests, err := filepath.Glob(filepath.Join(folder, "old0", "run", "*", "track.json"))
	for _, manifest := range append(manifests, filepath.Join(folder, "old0", "run", "run.json")) {
		data, readErr := os.ReadFile(manifest)
		for i := 1; i < broadcasts; i++ {
			name := "old" + strconv.Itoa(i)
			copied := filepath.Join(folder, name, strings.TrimPrefix(manifest, filepath.Join(folder, "old0")))
			err = errors.Join(err, readErr, os.MkdirAll(filepath.Dir(copied), 0o700), os.WriteFile(copied, bytes.ReplaceAll(data, []byte("old0"), []byte(name)), 0o600))
		}
	}
	return "http://" + r.listen + "/recordings/old0", err
}
