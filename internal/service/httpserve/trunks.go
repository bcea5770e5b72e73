package httpserve

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/trunk"
	"github.com/moqmesh/moqmesh/internal/trunk/trunkhttp"
)

// trunks serves the trunks of a [Front], and passes all other requests on. To [http.Server] a trunk is a hijacked connection,
// so the limit on connections, the write timeout and the grace period are applied to its requests here.
type trunks struct {
	server  Server
	handler http.Handler
	secret  string
	log     *slog.Logger

	serving  context.Context //nolint:containedctx // ends when the server stops
	requests context.Context //nolint:containedctx // the parent of those of requests
	end      context.CancelFunc

	mu      sync.Mutex // orders begin and close
	running sync.WaitGroup
}

func newTrunks(ctx context.Context, s Server, handler http.Handler, secret string, log *slog.Logger) *trunks {
	t := &trunks{server: s, handler: handler, secret: secret, log: log, requests: context.WithoutCancel(ctx)}
	t.serving, t.end = context.WithCancel(ctx)
	if s.CancelRequests {
		t.requests = ctx
	}
	return t
}

// stop returns when all trunks have ended.
func (t *trunks) stop() {
	t.close()
	t.running.Wait()
}

// close refuses further trunks and requests. No call of begin adds to a group after it.
func (t *trunks) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.end()
}

// begin adds one to a group, unless the server has stopped.
func (t *trunks) begin(group *sync.WaitGroup) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.serving.Err() != nil {
		return false
	}
	group.Add(1)
	return true
}

func (t *trunks) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !trunkhttp.Asks(r, t.secret) {
		t.handler.ServeHTTP(w, r)
		return
	}
	if !t.begin(&t.running) {
		panic(http.ErrAbortHandler)
	}
	defer t.running.Done()
	conn, err := trunkhttp.Accept(w)
	if err != nil {
		return // the front tells its clients
	}
	var limit *Clients
	if c, ok := conn.(*client); ok {
		conn, limit = c.Conn, c.all
		c.release()
	}
	if err := t.run(conn, limit); err != nil {
		t.log.Warn("the connection from the HTTPS port has failed", "err", err)
	}
}

// run serves a trunk until it ends, or until the server has stopped and the requests have ended or had their grace period.
func (t *trunks) run(conn net.Conn, limit *Clients) error {
	var answering sync.WaitGroup
	workers := newWorkers(func(s *trunk.Stream) {
		defer answering.Done()
		t.answer(s, limit)
	})
	defer workers.stop()
	carrier := trunk.New(conn, func(s *trunk.Stream) {
		if t.begin(&answering) {
			workers.start(s)
		} else {
			s.Abort()
		}
	})
	ctx, cut := context.WithCancel(context.Background())
	defer cut()
	defer context.AfterFunc(t.serving, func() {
		time.AfterFunc(t.server.Grace, cut)
		t.close()
		answering.Wait()
		carrier.Shutdown()
	})()
	return carrier.Run(ctx)
}

// answer serves one request, which counts as a connection if there is a limit on them.
func (t *trunks) answer(s *trunk.Stream, limit *Clients) {
	ctx := t.requests
	if limit != nil {
		c := limit.admit(abortOnClose{s})
		defer c.release()
		ctx = withClient(ctx, c)
	}
	if t.server.WriteTimeout > 0 {
		_ = s.SetWriteDeadline(time.Now().Add(t.server.WriteTimeout)) // it cannot fail
	}
	trunkhttp.Answer(ctx, s, t.handler)
}

// abortOnClose keeps an evicted response from looking complete.
type abortOnClose struct{ *trunk.Stream }

func (s abortOnClose) Close() error {
	s.Abort()
	return nil
}
