package trunkhttp

import (
	"bufio"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/trunk"
	"github.com/moqmesh/moqmesh/internal/unsent"
)

// lastWrites is how long a client has to take the rest of a stream that has ended.
const lastWrites = 5 * time.Second

// tunnel sends the response with the status 101, and then copies in both directions until one side closes.
func tunnel(w http.ResponseWriter, s *trunk.Stream, fields []string) error {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	var fromClient sync.WaitGroup
	defer fromClient.Wait()
	defer func() { _ = conn.Close() }()
	defer func() { _ = s.Close() }()
	s.OnEnd(func() { _ = conn.SetWriteDeadline(time.Now().Add(lastWrites)) })
	if switchProtocols(buffered.Writer, fields) != nil {
		return nil // the client has left
	}
	fromClient.Go(func() {
		_, _ = buffered.Reader.WriteTo(s) // any error means that one side has left
		if !s.Ended() {                   // otherwise the client still gets what the server has written
			_ = s.Close()
		}
	})
	copyToClient(conn, s)
	return nil
}

func switchProtocols(w *bufio.Writer, fields []string) error {
	header := make(http.Header)
	addFields(header, fields)
	_, _ = w.WriteString("HTTP/1.1 101 Switching Protocols\r\n") // Flush returns the first error
	_ = header.Write(w)
	_, _ = w.WriteString("\r\n")
	return w.Flush()
}

// copyToClient keeps the socket's queue short, and the window as small as that queue. So a slow viewer's backlog stays in
// the relay, which sends audio first and gives up old video.
func copyToClient(conn net.Conn, s *trunk.Stream) {
	limiter := unsent.NewLimiter(conn)
	for {
		data, err := s.Peek()
		if err != nil {
			return
		}
		data = data[:min(len(data), limiter.Chunk())]
		err = limiter.Gather(func() error {
			_, err := conn.Write(data)
			return err
		})
		if err != nil || limiter.Wrote(len(data)) != nil {
			return
		}
		s.SetWindow(2 * min(limiter.Chunk(), trunk.MaxWindow))
		s.Discard(len(data))
	}
}
