package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/idempotency"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/text"
)

// How long a retry gets the answer of the first attempt.
const (
	answersKeep         = 24 * time.Hour
	frequentAnswersKeep = 10 * time.Minute
)

// replayedHeader marks the answer of an earlier attempt.
const replayedHeader = "Idempotent-Replayed"

// takesKey reports whether the call honours an Idempotency-Key. Other callers have no lasting credential to scope a key
// to, or make calls that can be repeated as they are.
func (c call) takesKey() bool { return c.method == http.MethodPost && c.byOperators() }

// isFrequent reports whether the call's answers are kept briefly and counted apart, so that a rush of viewers does not
// use up the room for other calls.
func (c call) isFrequent() bool { return c.frequent || c.forToken() }

// keeps returns how long the call's answers are kept.
func (c call) keeps() time.Duration {
	if c.isFrequent() {
		return frequentAnswersKeep
	}
	return answersKeep
}

// attempt is a request with an Idempotency-Key.
type attempt struct {
	http   *http.Request
	header http.Header  // of the response
	body   bytes.Buffer // what huma has read of the request, which the call's limit bounds

	request idempotency.Request
	receipt store.Receipt
	answer  []byte // what the receipt holds, in the clear
}

type attemptKey struct{}

// attemptOf returns nil for a request without a key.
func attemptOf(ctx context.Context) *attempt {
	a, _ := ctx.Value(attemptKey{}).(*attempt)
	return a
}

// noteAttempt is the middleware of calls that take a key.
func noteAttempt(ctx huma.Context, next func(huma.Context)) {
	r, w := humago.Unwrap(ctx)
	if len(r.Header.Values(idempotency.Header)) == 0 {
		next(ctx)
		return
	}
	a := &attempt{http: r, header: w.Header()}
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.TeeReader(r.Body, &a.body), r.Body}
	next(huma.WithValue(ctx, attemptKey{}, a))
}

// identify fills in the request and its receipt, once the body has been read.
func (a *attempt) identify(c call, by caller) error {
	values := a.http.Header.Values(idempotency.Header)
	key, err := idempotency.ParseKey(values[0])
	if err != nil || len(values) > 1 {
		return problem(http.StatusBadRequest, idempotency.ErrKey.Error())
	}
	a.request = idempotency.Request{
		Caller: cmp.Or(by.scope, "operator "+by.operator.Name), Credential: bearer(a.http), Key: key,
		Path: a.http.URL.Path, Query: a.http.URL.Query(), Body: text.Decode(a.body.Bytes()),
	}
	at := now()
	a.receipt = store.Receipt{
		ID: a.request.ID(), Owner: a.request.Caller, Frequent: c.isFrequent(), Issued: at, Expires: at.Add(c.keeps()),
	}
	return nil
}

// provisional is implemented by results that may only say to ask again. Those are not kept.
type provisional interface{ provisional() bool }

// promise states what a handler will return, before it changes the store. The answer is then saved in the transaction
// of the change, so no crash or second instance can come between the two. The answer of a handler that promises nothing
// is saved after it has returned.
func promise[O any](ctx context.Context, out *O) error {
	a := attemptOf(ctx)
	if a == nil {
		return nil
	}
	if p, ok := any(out).(provisional); ok && p.provisional() {
		return nil
	}
	answer, err := json.Marshal(out)
	if err != nil || a.receipt.Answer != "" && bytes.Equal(answer, a.answer) {
		return err
	}
	a.answer = answer
	a.receipt.Answer, err = a.request.Seal(answer)
	return err
}

// retries gives the retry of a call the answer of its first successful attempt.
type retries struct {
	receipts store.Receipts
	docs     *agentdocs.Cache
	limits   *limits.Limiter
	running  *idempotency.Running
	warn     warnFunc
}

// once calls handle, unless an earlier attempt of the request has succeeded. Failures are not kept.
func once[O any](ctx context.Context, s retries, c call, handle func(context.Context) (*O, error)) (*O, error) {
	a := attemptOf(ctx)
	if a == nil {
		return handle(ctx)
	}
	if err := a.identify(c, callerOf(ctx)); err != nil {
		return nil, err
	}
	// Attempts that ran side by side would count twice against the account's limits.
	end, err := s.running.Begin(ctx, a.receipt.ID)
	if err != nil {
		return nil, err
	}
	defer end()
	var out *O
	if err := s.replay(ctx, a, &out); !errors.Is(err, store.ErrNotFound) {
		return out, err
	}
	err = s.limits.AddReceipt(ctx, &a.receipt, func() (err error) {
		out, err = handle(store.WithReceipt(ctx, &a.receipt))
		if err != nil {
			return err
		}
		return keep(ctx, s, a, out)
	})
	if err == nil || a.receipt.Saved {
		return out, err
	}
	// An attempt at another instance may have taken the key, the name or the last place meanwhile.
	ctx, cancel := moreStoreTime(ctx)
	defer cancel()
	var theirs *O
	if failed := s.replay(ctx, a, &theirs); failed == nil || errors.Is(failed, idempotency.ErrReused) {
		return theirs, failed
	}
	return nil, err
}

// replay reads the answer of an earlier attempt into out. store.ErrNotFound: there is none.
func (s retries) replay(ctx context.Context, a *attempt, out any) error {
	sealed, err := s.receipts.Answer(ctx, a.receipt.Issued, a.receipt.ID)
	if err != nil {
		return err
	}
	answer, err := a.request.Open(sealed)
	if err != nil {
		return err
	}
	s.docs.RefreshNow(ctx) // the caller's next call may need what another instance has created
	a.header.Set(replayedHeader, "true")
	return json.Unmarshal(answer, out)
}

// keep saves the result of a handler, if that was not promised.
func keep[O any](ctx context.Context, s retries, a *attempt, out *O) error {
	promised := a.receipt.Answer
	if err := promise(ctx, out); err != nil {
		return err
	}
	if a.receipt.Answer == "" || a.receipt.Saved && a.receipt.Answer == promised {
		return nil
	}
	ctx, cancel := moreStoreTime(ctx)
	defer cancel()
	err := s.receipts.Save(ctx, &a.receipt)
	if err != nil && !errors.Is(err, store.ErrRepeated) { // the call has had its effect, so its caller gets the answer
		s.warn(now(), "receipts", "", "the answer to a call was not saved for its retries", "err", err)
		return nil
	}
	return err
}

// moreStoreTime returns a context for a step that follows a wait, which may have used up the call's time.
func moreStoreTime(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), storeTime)
}
