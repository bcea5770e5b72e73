package mediabench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/ports"
)

// starter starts a server with its broadcast, and returns the URL of the playlist and the process to measure.
type starter struct {
	name  string
	start func(ctx context.Context, p *programs, cfg HLSConfig) (url string, pid int, err error)
}

// play prepares ffmpeg to repeat the film in real time.
func (p *programs) play(ctx context.Context, output ...string) *exec.Cmd {
	return p.command(ctx, "", "ffmpeg", append([]string{"-nostdin", "-v", "error", "-re", "-stream_loop", "-1", "-i", p.film, "-c", "copy"}, output...)...)
}

func (cfg HLSConfig) url(addr, name string) string {
	if cfg.TLS {
		return "https://" + addr + "/" + name + "/index.m3u8"
	}
	return "http://" + addr + "/" + name + "/index.m3u8"
}

// startOurs runs the relay and the publisher with the load: they cost the same for any number of viewers.
func startOurs(ctx context.Context, p *programs, cfg HLSConfig) (string, int, error) {
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		return "", 0, err
	}
	relay, listen := addrs[0], []string{"--listen", addrs[1]}
	if cfg.TLS {
		listen = []string{"--tls-listen", addrs[1], "--tls-generate", "localhost"}
	}
	if err := p.startRelay(ctx, relay); err != nil {
		return "", 0, err
	}
	out, in, err := os.Pipe()
	if err != nil {
		return "", 0, err
	}
	source := p.play(ctx, "-pes_payload_size", "0", "-muxdelay", "0", "-f", "mpegts", "-")
	publish := p.command(ctx, "", p.program("moqmesh"), "publish", "http://"+relay+"/cam.hang", "--media", "--hls-part", cfg.Part.String())
	source.Stdout, publish.Stdin = in, out
	server := p.command(ctx, p.cfg.ServerCPUs, p.program("moqmesh-hls"), append(listen, "--connect", "http://"+relay+"/", "--auth-public", "**")...)
	_, serverErr := p.start(ctx, "the HLS server", server, addrs[1])
	_, publishErr := p.start(ctx, "the publisher", publish, "")
	_, sourceErr := p.start(ctx, "ffmpeg", source, "")
	if err := errors.Join(serverErr, publishErr, sourceErr, in.Close(), out.Close()); err != nil {
		return "", 0, err
	}
	return cfg.url(addrs[1], "cam.hang"), server.Process.Pid, nil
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

func startMediamtx(ctx context.Context, p *programs, cfg HLSConfig) (string, int, error) {
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		return "", 0, err
	}
	cert, key, err := certs.SelfSigned([]string{"localhost"}, time.Now())
	for name, content := range map[string][]byte{"cert.pem": cert, "key.pem": key, "mediamtx.yml": fmt.Appendf(nil, mediamtxConfig, addrs[0], addrs[1], cfg.TLS, cfg.Part)} {
		err = errors.Join(err, os.WriteFile(filepath.Join(p.dir, name), content, 0o600))
	}
	if err != nil {
		return "", 0, err
	}
	server, err := p.start(ctx, "mediamtx", p.mediamtx(ctx), addrs[1])
	if err != nil {
		return "", 0, err
	}
	_, err = p.start(ctx, "ffmpeg", p.play(ctx, "-f", "flv", "rtmp://"+addrs[0]+"/cam"), "")
	return cfg.url(addrs[1], "cam"), server.PID(), err
}
