package cluster

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Timeouts of an attempt.
const (
	dialTime  = 10 * time.Second // until there is a session
	setupTime = 10 * time.Second // until the peer has sent its setup
	byeTime   = time.Second      // for sending a GOAWAY
	probation = time.Second      // a peer that rejects us does so within this time, though it may send its setup first
)

// attempt is one dial of a link and the resulting session. It belongs to the link's goroutine, except for what serve
// uses.
type attempt struct {
	request Request
	entry   peers.Entry // as dialled
	token   string      // the common token at that time
	shown   credentials // credentials sent to the peer
	cancel  context.CancelCauseFunc
	goaway  chan string                     // URI of the peer's GOAWAY; holds one, there is only one
	bye     <-chan struct{}                 // closed when the peer has to be told that we leave
	hold    func(*Dialled) (release func()) // registers the session
	began   time.Time

	session  Dialled
	id       uint64 // the peer's hop id; 0 = unknown
	setup    lite.Setup
	up       time.Time // zero = not up yet
	accepted bool      // the session has passed its probation
	leaving  bool      // the peer sent a GOAWAY
	refused  error     // why we reject the peer
	auto     peers.AutoPrice
	probed   bool         // the peer has been asked for its round trip
	peerRTT  atomic.Int64 // round trip as the peer reports it; 0 = unknown
}

// uptime returns how long the session has been up.
func (a *attempt) uptime(now time.Time) time.Duration {
	if a.up.IsZero() {
		return 0
	}
	return now.Sub(a.up)
}

// elapsed returns how long a failed attempt took. That is subtracted from the backoff, so that an unreachable peer is
// dialled at least every ten seconds and found soon after it is back.
func (a *attempt) elapsed(now time.Time) time.Duration {
	if !a.up.IsZero() {
		return 0
	}
	return now.Sub(a.began)
}

// Events that attempts send to their link.
type (
	cameUp struct {
		session Dialled
		setup   lite.Setup
	}
	accepted     struct{} // the session has passed its probation
	askedToLeave struct{ uri string }
	ended        struct{ err error }
)

type event struct {
	from *attempt
	what any
}

// try dials and serves the session until it ends, and sends the events.
func (a *attempt) try(ctx context.Context, dial Dial, notify func(any)) {
	notify(ended{a.serve(ctx, dial, notify)})
}

func (a *attempt) serve(ctx context.Context, dial Dial, notify func(any)) error {
	dialling, stop := context.WithTimeout(ctx, dialTime)
	d, err := dial(dialling, a.request)
	stop()
	if err != nil {
		return err
	}
	defer a.hold(&d)()
	var watching sync.WaitGroup
	defer watching.Wait()
	serving, over := context.WithCancel(ctx)
	defer over()
	watching.Go(func() { a.watch(serving, d, notify) })
	return d.Run(ctx)
}

// watch sends events about the peer until serving ends.
func (a *attempt) watch(serving context.Context, d Dialled, notify func(any)) {
	waiting, stop := context.WithTimeout(serving, setupTime)
	setup, err := d.PeerSetup(waiting)
	stop()
	if err != nil {
		if errors.Is(err, context.DeadlineExceeded) && serving.Err() == nil {
			a.cancel(&session.CloseError{Code: session.CodeControlTimeout, Reason: "no setup"})
		}
		return
	}
	notify(cameUp{d, setup})
	proven := time.NewTimer(probation)
	defer proven.Stop()
	for bye := a.bye; ; {
		select {
		case <-proven.C:
			notify(accepted{})
		case uri := <-a.goaway:
			notify(askedToLeave{uri})
		case <-bye:
			bye = nil
			a.sendGoaway(serving, d)
		case <-serving.Done():
			return
		}
	}
}

// sendGoaway tells the peer that we leave. If that fails, it will notice.
func (a *attempt) sendGoaway(ctx context.Context, d Dialled) {
	ctx, stop := context.WithTimeout(ctx, byeTime)
	defer stop()
	_ = d.Goaway(ctx, "")
}

// rejected reports whether dialling again is useless until a configuration changes.
func rejected(err error) bool { return errors.Is(err, errOwnID) || client.Refused(err) }

// clean reports whether a session ended without an error.
func clean(err error) bool {
	var closed *session.CloseError
	return err == nil || errors.As(err, &closed) && closed.Code == session.CodeNoError
}

// redact removes secrets from the text of an error.
func redact(s string, secrets ...string) string {
	for _, secret := range secrets {
		if secret != "" {
			s = strings.ReplaceAll(s, secret, "(hidden)")
			s = strings.ReplaceAll(s, url.QueryEscape(secret), "(hidden)")
		}
	}
	const longest = 512
	if len(s) > longest {
		s = s[:longest] + "…"
	}
	return s
}
