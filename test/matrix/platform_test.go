//go:build e2e

package matrix

import (
	"cmp"
	"context"
	"net"
	"sync"
	"testing"

	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/message"
)

// platform is an RTMP server that keeps what it is sent. ffmpeg 5.1 cannot stand in: it takes one connection, and no Opus.
type platform struct {
	addr string

	mu      sync.Mutex // guards the rest
	open    int
	streams []packets // one for each connection that has ended
	err     error
}

func startPlatform(t *testing.T) *platform {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	p := &platform{addr: l.Addr().String()}
	var serving sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		serving.Wait()
	})
	serving.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			p.serve(t.Context(), conn)
		}
	})
	return p
}

func (p *platform) serve(ctx context.Context, conn net.Conn) {
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	p.mu.Lock()
	p.open++
	p.mu.Unlock()
	stream, err := receiveRTMP(&gortmplib.ServerConn{RW: conn})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open, p.streams, p.err = p.open-1, append(p.streams, stream), cmp.Or(p.err, err)
}

// receiveRTMP fails unless the sender ends its stream properly.
func receiveRTMP(c *gortmplib.ServerConn) (all packets, err error) {
	for _, step := range []func() error{c.Initialize, c.AcceptConn, c.AcceptAction} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	for err == nil {
		var m message.Message
		m, err = c.Read()
		switch m := m.(type) {
		case *message.Video:
			if m.Type == message.VideoTypeAU {
				err = all.add(packet{video: true, pts: m.DTS + m.PTSDelta, dts: m.DTS}, m.AU)
			}
		case *message.Audio:
			if m.AACType == message.AudioAACTypeAU {
				err = all.add(packet{pts: m.DTS}, m.AU)
			}
		case *message.AudioExCodedFrames:
			err = all.add(packet{pts: m.DTS}, m.Payload)
		case *message.CommandAMF0:
			if m.Name == "deleteStream" {
				return all, nil
			}
		}
	}
	return all, err
}
