package mediabench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// starter starts a server with its broadcast, and returns the URL of the playlist and the process to measure.
type starter struct {
	name  string
	start func(ctx context.Context, p *programs) (url string, pid int, err error)
}

// programs are those of one round.
type programs struct {
	cfg       Config
	dir, film string
	running   []*exec.Cmd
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
	ctx, cancel := context.WithTimeoutCause(ctx, 20*time.Second, fmt.Errorf("nothing listens on %s", addr))
	defer cancel()
	for range timing.Ticks(ctx, 50*time.Millisecond) {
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

// play prepares ffmpeg to repeat the film in real time.
func (p *programs) play(ctx context.Context, output ...string) *exec.Cmd {
	return p.command(ctx, "", "ffmpeg", append([]string{"-nostdin", "-v", "error", "-re", "-stream_loop", "-1", "-i", p.film, "-c", "copy"}, output...)...)
}

func (p *programs) url(addr, name string) string {
	if p.cfg.TLS {
		return "https://" + addr + "/" + name + "/index.m3u8"
	}
	return "http://" + addr + "/" + name + "/index.m3u8"
}

// startOurs runs the relay and the publisher with the load: they cost the same for any number of viewers.
func startOurs(ctx context.Context, p *programs) (string, int, error) {
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		return "", 0, err
	}
	relay, listen := addrs[0], []string{"--listen", addrs[1]}
	if p.cfg.TLS {
		listen = []string{"--tls-listen", addrs[1], "--tls-generate", "localhost"}
	}
	program := func(name string) string { return filepath.Join(p.cfg.Programs, name) }
	err = p.start(ctx, p.command(ctx, "", program("moqmesh-relay"), "--listen", relay, "--listen-tls-generate", "localhost", "--web-http-listen", relay,
		"--auth-public", "**", "--admission=false"), relay)
	if err != nil {
		return "", 0, err
	}
	out, in, err := os.Pipe()
	if err != nil {
		return "", 0, err
	}
	source := p.play(ctx, "-pes_payload_size", "0", "-muxdelay", "0", "-f", "mpegts", "-")
	publish := p.command(ctx, "", program("moqmesh"), "publish", "http://"+relay+"/cam.hang", "--media", "--hls-part", p.cfg.Part.String())
	source.Stdout, publish.Stdin = in, out
	server := p.command(ctx, p.cfg.ServerCPUs, program("moqmesh-hls"), append(listen, "--connect", "http://"+relay+"/", "--auth-public", "**")...)
	if err := errors.Join(p.start(ctx, server, addrs[1]), p.start(ctx, publish, ""), p.start(ctx, source, ""), closeAll(in, out)); err != nil {
		return "", 0, err
	}
	return p.url(addrs[1], "cam.hang"), server.Process.Pid, nil
}

func closeAll(all ...io.Closer) (err error) {
	for _, c := range all {
		err = errors.Join(err, c.Close())
	}
	return err
}

// mediamtxConfig is for mediamtx 1.17. It opens only the two listeners that are needed.
const mediamtxConfig = `logLevel: warn
rtsp: false
webrtc: false
srt: false
rtmpAddress: %s
hlsAddress: %s
hlsEncryption: %t
hlsServerCert: cert.pem
hlsServerKey: key.pem
hlsVariant: lowLatency
hlsSegmentDuration: 2s
hlsPartDuration: %v
paths:
  cam:
`

func startMediamtx(ctx context.Context, p *programs) (string, int, error) {
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		return "", 0, err
	}
	cert, key, err := certs.SelfSigned([]string{"localhost"}, time.Now())
	for name, content := range map[string][]byte{"cert.pem": cert, "key.pem": key, "mediamtx.yml": fmt.Appendf(nil, mediamtxConfig, addrs[0], addrs[1], p.cfg.TLS, p.cfg.Part)} {
		err = errors.Join(err, os.WriteFile(filepath.Join(p.dir, name), content, 0o600))
	}
	if err != nil {
		return "", 0, err
	}
	server := p.command(ctx, p.cfg.ServerCPUs, p.cfg.Mediamtx, "mediamtx.yml")
	server.Env = append(os.Environ(), "MTX_MOQ=false") // a listener of later versions; earlier ones would refuse the key in the file
	if err := p.start(ctx, server, addrs[1]); err != nil {
		return "", 0, err
	}
	return p.url(addrs[1], "cam"), server.Process.Pid, p.start(ctx, p.play(ctx, "-f", "flv", "rtmp://"+addrs[0]+"/cam"), "")
}
