package parts

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
)

// lateBody is the body of a request whose reader is held up between the last byte and its check that no more follow.
type lateBody struct {
	io.ReadCloser
	ended   bool
	resume  <-chan struct{}
	checked func(error)
}

func (b *lateBody) Read(p []byte) (int, error) {
	if b.ended {
		<-b.resume
		n, err := b.ReadCloser.Read(p)
		b.checked(err)
		return n, err
	}
	n, err := b.ReadCloser.Read(p)
	b.ended = err != nil
	return n, err
}

// A part can begin its response before the proxy's transport has finished with the request's body.
func TestResponseToAPostArrivesWhole(t *testing.T) {
	answered, checked := make(chan struct{}), make(chan error, 1)
	part := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(w, r.Body) // the client checks what arrives
		_ = http.NewResponseController(w).Flush()
		if err := <-checked; !errors.Is(err, io.EOF) {
			t.Errorf("the request's body ends with %q, so the transport closes the connection", err)
		}
		_, _ = io.WriteString(w, " and the rest")
	}))
	defer part.Close()
	forward := Forward("/", &url.URL{Scheme: "http", Host: part.Listener.Addr().String(), Path: "/"}, "down")
	var once sync.Once
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		late := *r
		late.Body = &lateBody{ReadCloser: r.Body, resume: answered, checked: func(err error) { once.Do(func() { checked <- err }) }}
		forward.ServeHTTP(w, &late)
	}))
	defer front.Close()

	res, err := front.Client().Post(front.URL, "text/plain", strings.NewReader("the form"))
	close(answered)
	if err != nil {
		t.Fatal(err)
	}
	page, err := io.ReadAll(res.Body)
	if err = errors.Join(err, res.Body.Close()); err != nil || string(page) != "the form and the rest" {
		t.Errorf("the client gets %q and the error %v", page, err)
	}
}
