// Package mediabench measures moqmesh-hls and moqmesh-archive, and mediamtx beside them. All get the same film, on loopback.
package mediabench

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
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
	if err = pinSelf(ctx, cfg.LoadCPUs); err == nil {
		err = encode(ctx, film, cfg.Bitrate)
	}
	return dir, film, err
}

// programs are those of one round.
type programs struct {
	cfg       Config
	dir, film string
	running   []*exec.Cmd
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

func pinSelf(ctx context.Context, cpus string) error {
	if cpus == "" {
		return nil
	}
	if out, err := exec.CommandContext(ctx, "taskset", "-a", "-p", "-c", cpus, strconv.Itoa(os.Getpid())).CombinedOutput(); err != nil {
		return fmt.Errorf("taskset: %w: %s", err, out)
	}
	runtime.SetDefaultGOMAXPROCS()
	return nil
}

// command prepares a program that runs on some processors; "" = on ours.
func (p *programs) command(ctx context.Context, cpus, program string, args ...string) *exec.Cmd {
	if cpus != "" {
		program, args = "taskset", append([]string{"-c", cpus, program}, args...)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = p.dir
	return cmd
}

// start starts a program, and waits until it listens on an address, if it has one.
func (p *programs) start(ctx context.Context, cmd *exec.Cmd, addr string) error {
	log, err := os.Create(p.logOf(len(p.running)))
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the program has its own
	if cmd.Stderr = log; cmd.Stdout == nil {
		cmd.Stdout = log
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if p.running = append(p.running, cmd); addr == "" {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, 2*time.Minute, fmt.Errorf("nothing listens on %s", addr))
	defer cancel()
	for range timing.Ticks(ctx, 10*time.Millisecond) {
		if conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr); err == nil {
			return conn.Close()
		}
	}
	return context.Cause(ctx)
}

func (p *programs) logOf(i int) string { return filepath.Join(p.dir, strconv.Itoa(i)+".log") }

// stop ends all programs, and returns the ends of their logs.
func (p *programs) stop() (said string) {
	for i, cmd := range p.running {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
		log, _ := os.ReadFile(p.logOf(i))
		said += string(log[max(len(log)-1000, 0):])
	}
	return said
}

func (p *programs) program(name string) string { return filepath.Join(p.cfg.Programs, name) }

// startRelay starts a relay for everybody, on the processors of the load.
func (p *programs) startRelay(ctx context.Context, addr string, args ...string) error {
	args = append(args, "--listen", addr, "--listen-tls-generate", "localhost", "--web-http-listen", addr, "--auth-public", "**", "--admission=false")
	cmd := p.command(ctx, "", p.program("moqmesh-relay"), args...)
	cmd.Env = append(os.Environ(), "GOGC=50") // or its heap would still be growing, and faulting in pages, when we measure
	return p.start(ctx, cmd, addr)
}

// mediamtx prepares it to run with the file mediamtx.yml.
func (p *programs) mediamtx(ctx context.Context) *exec.Cmd {
	cmd := p.command(ctx, p.cfg.ServerCPUs, p.cfg.Mediamtx, "mediamtx.yml")
	cmd.Env = append(os.Environ(), "MTX_MOQ=false") // a listener of later versions; earlier ones would refuse the key in the file
	return cmd
}
