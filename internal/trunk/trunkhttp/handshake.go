package trunkhttp

import (
	"bufio"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

const (
	// protocol is the name in the Upgrade header with which a trunk begins. It changes with the format of frames or heads.
	protocol = "moqmesh-trunk-1"
	// secretHeader shows that a request for a trunk is the proxy's own, and not one that it has forwarded.
	secretHeader = "Moqmesh-Trunk-Secret"
	dialTimeout  = 10 * time.Second
)

// Asks reports whether a request asks for a trunk, and has the secret.
func Asks(r *http.Request, secret string) bool {
	return r.Header.Get("Upgrade") == protocol && subtle.ConstantTimeCompare([]byte(r.Header.Get(secretHeader)), []byte(secret)) == 1
}

// Accept agrees to a request for a trunk, and returns its connection.
func Accept(w http.ResponseWriter) (net.Conn, error) {
	conn, _, err := http.NewResponseController(w).Hijack() // nothing is buffered, since the proxy waits for the answer
	if err != nil {
		return nil, err
	}
	if _, err := io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+protocol+"\r\n\r\n"); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func dial(addr, secret string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := ask(conn, secret); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func ask(conn net.Conn, secret string) error {
	const request = "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: %s\r\n%s: %s\r\n\r\n"
	if _, err := fmt.Fprintf(conn, request, protocol, secretHeader, secret); err != nil {
		return err
	}
	res, err := http.ReadResponse(bufio.NewReader(conn), nil) // the server sends no frame before the first stream
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode != http.StatusSwitchingProtocols {
		return fmt.Errorf("the server refuses a trunk with the status %d", res.StatusCode)
	}
	return nil
}
