//go:build !linux

package floor

import (
	"cmp"
	"context"
	"errors"
)

// Measure needs Linux.
func Measure(_ context.Context, cfg Config) (Result, error) {
	return Result{}, cmp.Or(cfg.check(), errors.New("only Linux sends several packets in one system call"))
}
