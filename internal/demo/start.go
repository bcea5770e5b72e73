package demo

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"time"
)

// AwaitReady asks url until it answers 200, 15 seconds at most.
func AwaitReady(ctx context.Context, url string) error {
	return await(ctx, func() bool { return answers(ctx, url) })
}

var errNotReady = fmt.Errorf("not ready within %v", patience)

func await(ctx context.Context, done func() bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, errNotReady)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !done() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// AwaitFile waits until a file is there, 15 seconds at most.
func AwaitFile(ctx context.Context, name string) error {
	return await(ctx, func() bool {
		_, err := os.Stat(name)
		return err == nil
	})
}

func answers(ctx context.Context, url string) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	res.Body.Close()
	return res.StatusCode == http.StatusOK
}
