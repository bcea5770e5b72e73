package bench

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strconv"
	"syscall"

	"github.com/moqmesh/moqmesh/internal/launch"
)

// crowd is a process of its own with many sessions, which can be stopped.
type crowd struct {
	process *launch.Process
	out     io.Closer
	lines   *bufio.Scanner // of out, a Held each
}

// startCrowd runs the command that holds sessions and waits until all are up.
func startCrowd(ctx context.Context, command []string, cfg HoldConfig) (*crowd, error) {
	args := append(command[1:len(command):len(command)], cfg.URL, "--protocol", cfg.Protocol,
		"--sessions", strconv.Itoa(cfg.Sessions), "--ramp", cfg.Ramp.String(), "--watch", cfg.Watch, "--tls-insecure")
	p, out, err := launch.StartPiped("a process of sessions", launch.Pinned(ctx, "", command[0], args...))
	if err != nil {
		return nil, err
	}
	c := &crowd{process: p, out: out, lines: bufio.NewScanner(out)}
	if _, err := c.next(); err != nil {
		p.Kill()
		return nil, errors.Join(p.Explain(err), out.Close())
	}
	return c, nil
}

// next reads what the process tells next.
func (c *crowd) next() (h Held, err error) {
	if !c.lines.Scan() {
		return h, errors.Join(errors.New("it ended too early"), c.lines.Err())
	}
	return h, json.Unmarshal(c.lines.Bytes(), &h)
}

// signal does nothing for a nil crowd, which is one of no sessions.
func (c *crowd) signal(s os.Signal) {
	if c != nil {
		c.process.Signal(s)
	}
}

// end ends the sessions and says in held how they had fared until then.
func (c *crowd) end(held *Held) (err error) {
	if c == nil {
		return nil
	}
	c.signal(launch.Thaw)
	c.signal(syscall.SIGTERM)
	*held, err = c.next()
	return cmp.Or(c.process.Wait(), c.process.Explain(err), c.out.Close())
}
