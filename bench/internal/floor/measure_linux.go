package floor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

// Measure sends frames over loopback for cfg.Window. The sender and the viewers each have a thread, and only the
// sender's time counts. More than 100 viewers are measured as 100.
func Measure(ctx context.Context, cfg Config) (r Result, err error) {
	if err := cfg.check(); err != nil {
		return r, err
	}
	var sender, viewers side
	defer sender.close()
	defer viewers.close()
	if err := sender.addSocket(unix.UDP_SEGMENT, packetBytes); err != nil {
		return r, err
	}
	for i := range min(cfg.Viewers, maxViewers) {
		// Without UDP_GRO, loopback would split a batch into packets on the sender's time.
		if err := cmp.Or(viewers.addSocket(unix.UDP_GRO, 1), viewers.addKeys(i), sender.addKeys(i)); err != nil {
			return r, err
		}
	}
	if runtime.GOMAXPROCS(0) < 2 { // the threads would take turns
		runtime.GOMAXPROCS(2)
		defer runtime.SetDefaultGOMAXPROCS()
	}
	// Each frame is announced on begun. When all viewers have acknowledged it, they say so on acked.
	begun, acked := make(chan struct{}, 1), make(chan struct{}, 1)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		defer close(acked)
		return pinned(ctx, cfg.ViewerCPUs, func() error { return viewers.watch(cfg.FrameBytes, sender.addrs[0], begun, acked) })
	})
	g.Go(func() error {
		defer close(begun)
		return pinned(ctx, cfg.SenderCPUs, func() (err error) {
			r, err = sender.fanOut(ctx, cfg, viewers.addrs, begun, acked)
			return err
		})
	})
	err = g.Wait()
	return r, err
}

// side is the sender, with one socket, or all viewers, with one each. The sockets block, and bypass Go's poller.
type side struct {
	sockets []int
	addrs   []unix.Sockaddr // of the sockets
	keys    []*keys         // by viewer
}

// addSocket opens a socket on loopback, with one option of UDP.
func (s *side) addSocket(option, value int) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("socket", err)
	}
	s.sockets = append(s.sockets, fd)
	err = cmp.Or(
		unix.SetsockoptInt(fd, unix.SOL_UDP, option, value),
		unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 10}), // a lost packet is an error
		unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	addr, nameErr := unix.Getsockname(fd)
	s.addrs = append(s.addrs, addr)
	return os.NewSyscallError("set up a socket", cmp.Or(err, nameErr))
}

func (s *side) addKeys(viewer int) error {
	k, err := newKeys(viewer)
	s.keys = append(s.keys, k)
	return err
}

func (s *side) close() {
	for _, fd := range s.sockets {
		_ = unix.Close(fd)
	}
}

// fanOut sends a frame to every viewer, reads their acknowledgements, and begins again. Waiting for the viewers does
// not count, and neither does the first frame, which touches all memory for the first time.
func (s *side) fanOut(ctx context.Context, cfg Config, to []unix.Sockaddr, begun chan<- struct{}, acked <-chan struct{}) (r Result, err error) {
	frame, buf := make([]byte, cfg.FrameBytes), make([]byte, 1<<16)
	for round, start := 0, time.Now(); round < 2 || time.Since(start) < cfg.Window; round++ {
		if round == 1 {
			r = Result{}
		}
		begun <- struct{}{}
		r.CPU -= threadCPU()
		for i, k := range s.keys {
			if err := unix.Sendto(s.sockets[0], k.seal(buf[:0], frame), 0, to[i]); err != nil {
				return r, os.NewSyscallError("send a frame", err)
			}
		}
		r.CPU += threadCPU()
		if _, ok := <-acked; !ok {
			return r, nil // the viewers report why
		}
		r.CPU -= threadCPU()
		for range s.keys {
			if err := s.receive(s.sockets[0], buf, ackBytes); err != nil {
				return r, fmt.Errorf("read an acknowledgement: %w", err)
			}
			r.Frames++
		}
		r.CPU += threadCPU()
		if ctx.Err() != nil {
			return r, context.Cause(ctx)
		}
	}
	return r, nil
}

// watch receives and acknowledges frames until begun is closed.
func (s *side) watch(frameBytes int, sender unix.Sockaddr, begun <-chan struct{}, acked chan<- struct{}) error {
	ack, buf := make([]byte, ackBytes), make([]byte, 1<<16)
	for range begun {
		for i, fd := range s.sockets {
			if err := s.receive(fd, buf, frameBytes); err != nil {
				return fmt.Errorf("read a frame: %w", err)
			}
			if err := unix.Sendto(fd, s.keys[i].seal(buf[:0], ack), 0, sender); err != nil {
				return os.NewSyscallError("send an acknowledgement", err)
			}
		}
		acked <- struct{}{}
	}
	return nil
}

// receive reads and decrypts packets until they have held want bytes.
func (s *side) receive(fd int, buf []byte, want int) error {
	for want > 0 {
		n, err := unix.Read(fd, buf)
		if errors.Is(err, unix.EINTR) { // a socket with a timeout is not restarted after a signal
			continue
		} else if err != nil {
			return err
		}
		if n, err = open(s.keys, buf[:n]); err != nil {
			return err
		}
		want -= n
	}
	return nil
}

// threadCPU is the user and system time of the calling thread.
func threadCPU() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // every Linux has this clock
	return time.Duration(t.Nano())
}

// pinned runs f on a thread of its own, on some processors. The thread is restored, not ended: a relay that it has
// started earlier would get its Pdeathsig.
func pinned(ctx context.Context, cpus string, f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if cpus == "" {
		return f()
	}
	var before unix.CPUSet
	if err := unix.SchedGetaffinity(0, &before); err != nil {
		return os.NewSyscallError("sched_getaffinity", err)
	}
	out, err := exec.CommandContext(ctx, "taskset", "-p", "-c", cpus, strconv.Itoa(unix.Gettid())).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("taskset: %w: %s", err, out)
	} else {
		err = f()
	}
	return errors.Join(err, os.NewSyscallError("sched_setaffinity", unix.SchedSetaffinity(0, &before)))
}
