package unsent

// proxied is a connection to a proxy that has the socket and limits it, and says how much more it takes.
type proxied interface {
	Room() int
	AwaitRoom(least int) (int, error)
}

// framing is the part of a proxy's room that is left for the headers of WebSocket frames, so that a write of a chunk does not block.
const framing = 64

func (l *Limiter) awaitProxy() (err error) {
	waited := l.proxied.Room() < minLimit/2
	if waited {
		l.congested.Store(true)
		_, err = l.proxied.AwaitRoom(minLimit / 2)
	}
	l.checked(waited)
	return err
}
