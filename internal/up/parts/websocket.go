package parts

import (
	"bufio"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"

	"github.com/moqmesh/moqmesh/internal/unsent"
)

// withShortQueues has a proxy buffer little of a WebSocket, so that a slow viewer's backlog stays in the relay, which
// sends audio first and gives up old video.
func withShortQueues(proxy *httputil.ReverseProxy) http.Handler {
	sockets, transport := *proxy, proxy.Transport.(*http.Transport).Clone()
	transport.DialContext = (&net.Dialer{Control: unsent.LimitUnread}).DialContext
	sockets.Transport = transport
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
			sockets.ServeHTTP(limitedUpgrade{w}, r)
		} else {
			proxy.ServeHTTP(w, r)
		}
	})
}

type limitedUpgrade struct{ http.ResponseWriter }

// Hijack implements [http.Hijacker].
func (w limitedUpgrade) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err != nil {
		return nil, nil, err
	}
	return limitedConn{conn, unsent.NewLimiter(conn)}, buffered, nil
}

type limitedConn struct {
	net.Conn
	limiter *unsent.Limiter
}

func (c limitedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if err != nil {
		return n, err
	}
	return n, c.limiter.Wrote(n)
}
