// Package mediabench measures moqmesh-hls and moqmesh-archive, and mediamtx beside them. All get the same film, on loopback.
package mediabench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/launch"
)

// Config is what all benchmarks have.
type Config struct {
	Programs string // folder of our programs
	Mediamtx string // program; "" = it is left out
	Bitrate  int    // of the video, in kbit/s
	Duration time.Duration
	Rounds   int
	// ServerCPUs and LoadCPUs are processors as taskset takes them; "" = all.
	ServerCPUs, LoadCPUs string
	Progress             io.Writer
}

// prepare moves this process to the processors of the load, and makes the film in a folder that the caller removes.
func prepare(ctx context.Context, cfg Config) (dir, film string, err error) {
	if dir, err = os.MkdirTemp("", "moqmesh-bench"); err != nil {
		return "", "", err
	}
	film = filepath.Join(dir, "film.mp4")
	if err = launch.PinSelf(ctx, cfg.LoadCPUs); err == nil {
		err = encode(ctx, film, cfg.Bitrate)
	}
	return dir, film, err
}

// programs are those of one round.
type programs struct {
	cfg       Config
	dir, film string
	running   []*launch.Process
	feeding   sync.WaitGroup // publishers within this process
}

// encode makes 8 s of film with a constant bitrate, and a key frame every 2 s.
func encode(ctx context.Context, file string, kbps int) error {
	args := fmt.Sprintf("-nostdin -v error -f lavfi -i testsrc2=size=640x360:rate=30 -f lavfi -i sine=sample_rate=48000 -t 8 -c:v libx264 -preset ultrafast "+
		"-g 60 -pix_fmt yuv420p -b:v %[1]dk -minrate %[1]dk -maxrate %[1]dk -bufsize %[1]dk -c:a aac -ac 2", kbps)
	if out, err := exec.CommandContext(ctx, "ffmpeg", append(strings.Fields(args), file)...).CombinedOutput(); err != nil {
		return fmt.Errorf("ffmpeg: %w: %s", err, out)
	}
	return nil
}

// command prepares a program that runs on some processors; "" = on ours.
func (p *programs) command(ctx context.Context, cpus, program string, args ...string) *exec.Cmd {
	cmd := launch.Pinned(ctx, cpus, program, args...)
	cmd.Dir = p.dir
	return cmd
}

// start starts a program, and waits until it listens on an address, if it has one.
func (p *programs) start(ctx context.Context, name string, cmd *exec.Cmd, addr string) (*launch.Process, error) {
	process, err := launch.Start(name, cmd)
	if err != nil {
		return nil, err
	}
	p.running = append(p.running, process)
	if addr != "" {
		err = process.Await(ctx, 2*time.Minute, launch.Listens(addr))
	}
	return process, err
}

// stop kills all programs, and returns the ends of their logs.
func (p *programs) stop() (said string) {
	for _, process := range p.running {
		process.Kill()
		said += fmt.Sprintln(process.Explain(cmp.Or(process.Err, errors.New("exited"))))
	}
	return said
}

func (p *programs) program(name string) string { return filepath.Join(p.cfg.Programs, name) }

// startRelay starts a relay for everybody, on the processors of the load.
func (p *programs) startRelay(ctx context.Context, addr string, args ...string) error {
	args = append(args, "--listen", addr, "--listen-tls-generate", "localhost", "--web-http-listen", addr, "--auth-public", "**")
	cmd := p.command(ctx, "", p.program("moqmesh-relay"), args...)
	cmd.Env = append(os.Environ(), "GOGC=50") // or its heap would still be growing, and faulting in pages, when we measure
	_, err := p.start(ctx, "the relay", cmd, addr)
	return err
}

// mediamtx prepares it to run with the file mediamtx.yml.
func (p *programs) mediamtx(ctx context.Context) *exec.Cmd {
	cmd := p.command(ctx, p.cfg.ServerCPUs, p.cfg.Mediamtx, "mediamtx.yml")
	cmd.Env = append(os.Environ(), "MTX_MOQ=false") // a listener of later versions; earlier ones would refuse the key in the file
	return cmd
}
