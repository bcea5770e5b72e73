package httpserve

import (
	"context"
	"net/http"
	"time"
)

// Interrupt makes the writes of a response fail when ctx ends, also one that is blocked. The handler must call stop before it
// returns, because a [http.ResponseController] may not be used after that.
func Interrupt(ctx context.Context, w http.ResponseWriter) (stop func()) {
	done := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(done)
		_ = http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0)) // our servers support it
	})
	return func() {
		if !cancel() {
			<-done
		}
	}
}
