package up

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// A command sends the running service one request as JSON, over a socket in the state folder, and gets one answer. The two may
// be of different releases, so fields are only ever added.
type request struct {
	Do      string            `json:"do"`
	Flags   map[string]string `json:"flags,omitempty"`   // of a reload
	Program string            `json:"program,omitempty"` // of an upgrade: the new "moqmesh"
	Bin     string            `json:"bin,omitempty"`     // of an upgrade: the folder of the other programs
}

type answer struct {
	Changes  Changes `json:"changes"`
	Error    string  `json:"error,omitempty"`
	Starting bool    `json:"starting,omitempty"` // the error is errStarting
}

const (
	maxMessageBytes = 1 << 20
	messageTimeout  = 10 * time.Second
	maxRequests     = 16 // at a time; further ones wait in the kernel's queue
)

// Reload makes the service that is running in a folder apply its settings and o.Flags, and waits for it.
func Reload(ctx context.Context, o Options) (Changes, error) {
	return ask(ctx, o, request{Do: "reload", Flags: o.Flags})
}

func ask(ctx context.Context, o Options, r request) (Changes, error) {
	conn, err := o.Folder.Dial()
	if err != nil {
		return Changes{}, err
	}
	hangUp := func() { _ = conn.Close() } // the answer says what has happened
	defer hangUp()
	defer context.AfterFunc(ctx, hangUp)()
	var a answer
	if err = json.NewEncoder(conn).Encode(r); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, maxMessageBytes)).Decode(&a)
	}
	switch {
	case ctx.Err() != nil:
		return Changes{}, context.Cause(ctx)
	case err != nil:
		return Changes{}, fmt.Errorf("the service has ended before it answered, and its log says why: %w", err)
	case a.Starting:
		return Changes{}, errStarting
	case a.Error != "":
		return a.Changes, errors.New(a.Error)
	}
	return a.Changes, nil
}

// serveRequests answers commands until ctx ends.
func (m *machine) serveRequests(ctx context.Context) {
	ln, err := m.folder.Listen()
	if err != nil {
		m.say("Warning: --reload and --upgrade will not work: %v.", err)
		return
	}
	context.AfterFunc(ctx, func() { _ = ln.Close() })
	var serving sync.WaitGroup
	defer serving.Wait()
	for range maxRequests {
		serving.Go(func() {
			for ctx.Err() == nil {
				if conn, err := ln.AcceptUnix(); err == nil {
					m.serveRequest(ctx, conn)
				} else {
					_ = timing.Sleep(ctx, time.Second) // as when the process is out of file descriptors
				}
			}
		})
	}
}

func (m *machine) serveRequest(ctx context.Context, conn *net.UnixConn) {
	var r request
	var changes Changes
	_ = conn.SetReadDeadline(time.Now().Add(messageTimeout)) // reading reports a broken connection
	err := json.NewDecoder(io.LimitReader(conn, maxMessageBytes)).Decode(&r)
	switch {
	case err != nil:
	case !m.running.Load():
		err = errStarting
	case r.Do == "reload":
		changes, err = m.reload(ctx, r.Flags)
	case r.Do == "upgrade":
		_, err = m.change(ctx, func(ctx context.Context) (Changes, error) { return Changes{}, m.upgrade(ctx, r, conn) })
	default:
		err = fmt.Errorf("the running service does not know the request %q: restart it", r.Do)
	}
	reply(conn, changes, err)
}

// reply answers a request and closes its connection. The command may have left, so errors mean nothing.
func reply(conn net.Conn, changes Changes, err error) {
	a := answer{Changes: changes, Starting: errors.Is(err, errStarting)}
	if err != nil {
		a.Error = err.Error()
	}
	_ = conn.SetWriteDeadline(time.Now().Add(messageTimeout))
	_ = json.NewEncoder(conn).Encode(a)
	_ = conn.Close()
}
