package bucket

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// attempts bounds the tries of a request. The waits between them add up to about three seconds.
const attempts = 6

// retry repeats a request until it succeeds or fails for good. Each attempt has a time limit, and all together twice as much.
// Unlike the retries of minio-go it also covers a body that breaks off.
func retry(ctx context.Context, limit time.Duration, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, 2*limit)
	defer cancel()
	for failures := 1; ; failures++ {
		attempt, done := context.WithTimeout(ctx, limit)
		err := request(attempt)
		done()
		if err == nil || failures == attempts || !transient(err) ||
			timing.Sleep(ctx, backoff.Jitter(backoff.After(failures, 100*time.Millisecond, 2*time.Second))) != nil {
			return err
		}
	}
}

// transient reports whether an error may pass. The statuses follow retry.go of minio-go. S3's reference of PutObject adds: "On a
// 409 failure you should retry the upload".
func transient(err error) bool {
	answer := minio.ToErrorResponse(err)
	switch answer.StatusCode {
	case 0: // no answer, or half of one
		_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
		return !untrusted && !errors.Is(err, errTooLong)
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusConflict:
		return true
	}
	return answer.StatusCode >= http.StatusInternalServerError && !unsupported(err) || answer.Code == "RequestTimeout"
}

// unsupported reports whether the server lacks what a header asks for.
func unsupported(err error) bool {
	answer := minio.ToErrorResponse(err)
	return answer.StatusCode == http.StatusNotImplemented || answer.Code == minio.NotImplemented
}
