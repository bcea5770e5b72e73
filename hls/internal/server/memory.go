package server

import (
	"context"
	"net/http"
	"sync"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/share/quota"
)

// smallBody fits the buffer that net/http has for each response anyway.
const smallBody = 4 << 10

// transfers bounds the bodies that are being sent, which slow clients hold on to after playlists and the cache have dropped them.
// A body counts once for all its clients.
type transfers struct {
	memory  *quota.Quota
	evicted func() // counts

	mu     sync.Mutex // guards bodies and their clients
	bodies map[bodyKey]*transfer
}

type bodyKey struct {
	first *byte
	size  int
}

type transfer struct {
	lease   *quota.Lease
	held    context.Context //nolint:containedctx // ends when the lease is evicted
	clients int
}

// begin admits a response, whose writes fail if it has to give way to another account. The handler must call end.
func (t *transfers) begin(w http.ResponseWriter, account string, body []parts.Part) (end func(), err error) {
	size := parts.Size(body)
	if size <= smallBody {
		return func() {}, nil
	}
	key := bodyKey{&body[0].Data[0], size}
	shared := t.join(account, key)
	if shared == nil {
		return nil, message.ErrBusy
	}
	stop := httpserve.Interrupt(shared.held, w)
	return func() { stop(); t.leave(key, shared) }, nil
}

// join returns nil if there is no room.
func (t *transfers) join(account string, key bodyKey) *transfer {
	t.mu.Lock()
	defer t.mu.Unlock()
	shared := t.bodies[key]
	if shared == nil || shared.held.Err() != nil {
		held, evict := context.WithCancel(context.Background())
		shared = &transfer{lease: t.memory.Lease(account, func() { t.evicted(); evict() }), held: held}
		if !shared.lease.Take(min(int64(key.size), t.memory.Limit())) {
			return nil
		}
		t.bodies[key] = shared
	}
	shared.clients++
	return shared
}

func (t *transfers) leave(key bodyKey, shared *transfer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if shared.clients--; shared.clients > 0 {
		return
	}
	if shared.lease.Release(); t.bodies[key] == shared {
		delete(t.bodies, key)
	}
}
