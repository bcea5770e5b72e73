package ffmpeg

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// Packet is a picture, or a packet of audio.
type Packet struct {
	Time   int64 // of presentation, in milliseconds; not negative
	Key    bool
	Data   []byte
	Config []byte // of the decoder, in what a process returns
}

// Process is a running ffmpeg. One goroutine writes to it, and another reads.
type Process struct {
	pid    int
	in     io.WriteCloser
	unsent []byte
	out    flvReader
	kill   context.CancelFunc
	wait   func() error
}

func (p Program) start(ctx context.Context, args []string, header []byte) (_ *Process, err error) {
	ctx, kill := context.WithCancel(ctx)
	defer func() {
		if err != nil {
			kill()
		}
	}()
	var messages tail
	cmd, err := p.Sandbox.Command(ctx, environment(os.Environ()), p.Path, args...)
	if err != nil {
		return nil, err
	}
	cmd.Stderr, cmd.WaitDelay = &messages, time.Second
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	wait := sync.OnceValue(func() error {
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("ffmpeg: %w%s", err, messages)
		}
		return io.EOF
	})
	return &Process{pid: cmd.Process.Pid, in: in, unsent: header, out: flvReader{in: bufio.NewReaderSize(out, 32<<10)}, kill: kill, wait: wait}, nil
}

// environment keeps the variables by which ffmpeg finds libraries and GPUs. Others can hold secrets.
func environment(ours []string) []string {
	kept := []string{"PATH=", "LD_LIBRARY_PATH=", "SystemRoot=", "CUDA_", "NVIDIA_", "LIBVA_"}
	theirs := []string{"CUDA_CACHE_DISABLE=1", "MESA_SHADER_CACHE_DISABLE=true"} // it may not write files
	for _, variable := range ours {
		if slices.ContainsFunc(kept, func(prefix string) bool { return strings.HasPrefix(variable, prefix) }) {
			theirs = append(theirs, variable)
		}
	}
	return theirs
}

// Write passes on the next packet in the order of decoding. It blocks while the process is behind. If it fails, Read has the reason.
func (p *Process) Write(packet Packet) error {
	b := appendCluster(p.unsent, packet)
	_, err := p.in.Write(b)
	p.unsent = b[:0]
	return err
}

// CloseInput lets the process return what it still holds, and exit.
func (p *Process) CloseInput() {
	_, _ = p.in.Write(p.unsent) // Read reports what is wrong
	_ = p.in.Close()
}

// Read returns the next packet, or io.EOF after the last. After any error the process has exited.
func (p *Process) Read() (Packet, error) {
	packet, err := p.out.next()
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = p.wait()
	}
	if err != nil {
		p.Close()
	}
	return packet, err
}

// Close kills the process, and waits for it.
func (p *Process) Close() {
	p.kill()
	_ = p.wait()
}

// tail keeps the end of what a process says.
type tail []byte

func (t *tail) Write(b []byte) (int, error) {
	const size = 500
	*t = append(*t, b...)
	*t = (*t)[max(len(*t)-size, 0):]
	return len(b), nil
}

// String returns it on one line, to follow an error.
func (t tail) String() string {
	if len(t) == 0 {
		return ""
	}
	return ": " + strings.ReplaceAll(strings.TrimSpace(strings.ToValidUTF8(string(t), "")), "\n", "; ")
}
