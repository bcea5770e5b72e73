package bucket

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
)

// serve returns a bucket for one object. The server leaves a request to fault if that returns true.
func serve(t *testing.T, fault func(http.ResponseWriter, *http.Request) bool) *Bucket {
	var object atomic.Pointer[string]
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Last-Modified", "Sat, 01 Jan 2000 00:00:00 GMT")
		switch {
		case fault(w, r):
		case r.Method == http.MethodPut:
			object.Store(new(string(body)))
		case r.Method == http.MethodDelete:
			w.WriteHeader(http.StatusNoContent)
		case r.URL.Query().Has("list-type"):
			_, _ = io.WriteString(w, "<ListBucketResult><Contents><Key>chunk</Key></Contents></ListBucketResult>")
		case object.Load() == nil:
			w.WriteHeader(http.StatusNotFound)
		default:
			_, _ = io.WriteString(w, *object.Load())
		}
	}))
	t.Cleanup(server.Close)
	b, err := New(t.Context(), conf.S3{URL: server.URL + "/recordings", Region: conf.DefaultRegion, AccessKey: "id", SecretKey: "secret"})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func put(t *testing.T, b *Bucket, text string) error {
	return b.Put(t.Context(), "chunk", io.NewSectionReader(strings.NewReader(text), 0, int64(len(text))), false)
}

func TestFailedRequestsAreRepeated(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	b := serve(t, func(w http.ResponseWriter, _ *http.Request) bool {
		switch requests.Add(1) {
		case 1, 3, 6, 8:
			w.WriteHeader(http.StatusServiceUnavailable)
		case 4:
			w.Header().Set("Content-Length", "6")
			_, _ = io.WriteString(w, "fra")
		default:
			return false
		}
		return true
	})
	putErr := put(t, b, "frames")
	data, getErr := b.Get(t.Context(), "chunk", 0, 100)
	entries, listErr := b.List(t.Context(), "")
	if err := errors.Join(putErr, getErr, listErr, b.Delete(t.Context(), "chunk")); err != nil || string(data) != "frames" || len(entries) != 1 {
		t.Errorf("%q, %v, %v", data, entries, err)
	}
}

func TestRetriesAreBounded(t *testing.T) {
	const hangs = 0
	for status, want := range map[int]int{503: attempts, 429: attempts, 403: 1, 404: 1, 501: 1, hangs: 2} {
		synctest.Test(t, func(t *testing.T) {
			got := 0
			err := retry(t.Context(), time.Minute, func(ctx context.Context) error {
				if got++; status == hangs {
					<-ctx.Done()
					return ctx.Err()
				}
				return minio.ErrorResponse{StatusCode: status}
			})
			if err == nil || got != want {
				t.Errorf("status %d: %v after %d attempts, want %d", status, err, got, want)
			}
		})
	}
}

func TestServerWithoutConditionalWrites(t *testing.T) {
	t.Parallel()
	var refused atomic.Int32
	b := serve(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("If-None-Match") == "" {
			return false
		}
		refused.Add(1)
		w.WriteHeader(http.StatusNotImplemented)
		return true
	})
	if first, again, other := put(t, b, "ours"), put(t, b, "ours"), put(t, b, "other"); first != nil || again != nil || !errors.Is(other, fs.ErrExist) || refused.Load() != 1 {
		t.Errorf("first: %v; again: %v; other: %v; %d refusals", first, again, other, refused.Load())
	}
}

func TestRegion(t *testing.T) {
	for _, tt := range []struct{ host, set, want string }{
		{"s3.eu-west-1.amazonaws.com", conf.DefaultRegion, "eu-west-1"},
		{"s3.eu-west-1.amazonaws.com", "eu-north-1", "eu-north-1"},
		{"storage.example", conf.DefaultRegion, conf.DefaultRegion},
	} {
		if got := region(url.URL{Host: tt.host}, tt.set); got != tt.want {
			t.Errorf("region(%s, %s) = %s, want %s", tt.host, tt.set, got, tt.want)
		}
	}
}
