package httpserve

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

const (
	// budgetPerConnection is how much of its memory a process needs for each connection, if connections get a quarter.
	budgetPerConnection = 256 << 10
	// requestsPerConnection open requests of HTTP/2 count as a connection. A Low-Latency HLS player has that many.
	requestsPerConnection = 4
)

// ConnectionsWithin returns how many connections a process with a memory budget can have, up to most.
func ConnectionsWithin(budget int64, most int) int {
	return int(min(budget/budgetPerConnection, int64(most)))
}

// Clients shares a limit on connections among accounts. A connection belongs to the account of its last authorised request, see
// [Claim]; those without one count as one more account. At the limit, a new connection closes the one of the largest account that
// has been quiet for longest. Nobody waits in the kernel's queue, where accounts cannot be told apart.
type Clients struct {
	log      *slog.Logger
	warnings throttle.Lines
	evicted  *atomic.Uint64
	// Shortages is told whose connections are closed; nil = nobody is. Set it before the first connection.
	Shortages *quota.Shortages

	limit   int64
	leaving atomic.Int64 // evicted connections that are still being told why

	mu   sync.Mutex // guards the pool, and the fields of each client
	pool *share.Pool[*client]
}

// NewClients returns a limit for the listeners of a server. It counts the connections that it closes in evicted.
func NewClients(limit int, evicted *atomic.Uint64, log *slog.Logger) *Clients {
	return &Clients{log: log, warnings: throttle.Lines{Every: time.Minute}, evicted: evicted, limit: int64(limit), pool: share.New[*client](int64(limit))}
}

// Used returns how much of the limit is taken.
func (all *Clients) Used() int64 {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.pool.Used()
}

// Limit returns a listener whose connections count against the limit.
func (all *Clients) Limit(l net.Listener) net.Listener { return sharedListener{l, all} }

type sharedListener struct {
	net.Listener
	clients *Clients
}

func (l sharedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.clients.admit(conn), nil
}

// admit counts a new connection.
func (all *Clients) admit(conn net.Conn) *client {
	c := &client{Conn: conn, all: all}
	all.mu.Lock()
	evicted := c.countLocked()
	all.mu.Unlock()
	all.evict(evicted)
	return c
}

// closeAll closes all connections below their TLS. crypto/tls would give each stalled client five seconds to take its closing
// alert, and [http.Server.Close] closes one connection after the other.
func (all *Clients) closeAll() {
	all.mu.Lock()
	open := all.pool.Holders()
	all.mu.Unlock()
	for _, c := range open {
		_ = c.Conn.Close() // its server notices
	}
}

// evict closes connections that have left the pool, whose accounts therefore no longer change.
func (all *Clients) evict(clients []*client) {
	for _, c := range clients {
		all.evicted.Add(1)
		all.Shortages.Note(time.Now(), "connections", c.account)
		if !c.explainEviction() {
			c.reset()
		}
		if skipped, ok := all.warnings.Allow(time.Now(), "", ""); ok {
			all.log.Warn("too many connections: closing those of the account with the most", "scope", c.account,
				"cure", "allow more connections or memory, or put a cache in front", "repeats", skipped)
		}
	}
}

// client is a connection that counts against the limit.
type client struct {
	net.Conn
	all      *Clients
	account  string
	requests int64 // open ones
	// forwarded cancels the requests that [Front] is forwarding.
	forwarded map[*http.Request]context.CancelCauseFunc
	grace     *time.Timer // resets the connection after its eviction; nil = not started
}

// reset closes the connection at once.
func (c *client) reset() {
	if tcp, ok := c.Conn.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(0) // or the kernel keeps what a slow client has not taken
	}
	_ = c.Conn.Close() // its server notices
}

// update changes the account or the requests of a client that is still counted.
func (c *client) update(change func()) {
	var evicted []*client
	c.all.mu.Lock()
	if c.all.pool.Has(c) {
		change()
		evicted = c.countLocked()
	}
	c.all.mu.Unlock()
	c.all.evict(evicted)
}

func (c *client) countLocked() (evicted []*client) {
	c.all.pool.Release(c)
	return c.all.pool.Put(c.account, c, max((c.requests+requestsPerConnection-1)/requestsPerConnection, 1))
}

// NetConn returns the connection that c wraps.
func (c *client) NetConn() net.Conn { return c.Conn }

func (c *client) Write(p []byte) (int, error) {
	c.touch()
	return c.Conn.Write(p)
}

// Read counts as activity too, or a publisher on a WebSocket would be the quietest connection of its account.
func (c *client) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.touch()
	}
	return n, err
}

func (c *client) touch() {
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	c.all.pool.Touch(c)
}

func (c *client) Close() error {
	c.release()
	return c.Conn.Close()
}

// release stops counting the connection.
func (c *client) release() {
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	c.all.pool.Release(c)
	if c.grace != nil && c.grace.Stop() {
		c.all.leaving.Add(-1)
	}
}

type clientKey struct{}

// withClient is [http.Server.ConnContext].
func withClient(ctx context.Context, conn net.Conn) context.Context {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	return context.WithValue(ctx, clientKey{}, conn)
}

// countRequests makes the open requests of HTTP/2 count against the limit. HTTP/1 has one at a time.
func countRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(clientKey{}).(*client); ok && r.ProtoMajor > 1 {
			c.update(func() { c.requests++ })
			defer c.update(func() { c.requests-- })
		}
		next.ServeHTTP(w, r)
	})
}

// Claim counts the connection of a request against the account of a name that the request is authorised for. Behind a
// [Front] it tells that too, so the handler must call it before it responds, and not after it has returned.
func Claim(r *http.Request, name string) {
	account := share.Account(name)
	if c, ok := r.Context().Value(clientKey{}).(*client); ok {
		c.claim(account)
	}
	if front, ok := r.Context().Value(frontKey{}).(*frontLink); ok {
		front.tell(account)
	}
}

func (c *client) claim(account string) { c.update(func() { c.account = account }) }
