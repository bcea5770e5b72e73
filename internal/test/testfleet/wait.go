package testfleet

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Get returns the body at a URL. Any status but 200 is an error.
func Get(url string) (string, error) {
	res, err := http.Get(url)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", res.Status, body)
	}
	return string(body), err
}

// Await waits until the answer at a URL has a text, and returns it.
func Await(t *testing.T, url, text string) (body string) {
	t.Helper()
	testproc.Eventually(t, url+" says "+text, func() (err error) {
		if body, err = Get(url); err == nil && !strings.Contains(body, text) {
			err = fmt.Errorf("%.3000s", body)
		}
		return err
	})
	return body
}

// serves returns a probe that passes when a URL has the status 200.
func serves(url string) func() error {
	return func() error {
		_, err := Get(url)
		return err
	}
}

// exists returns a probe that passes when a file exists.
func exists(path string) func() error {
	return func() error {
		_, err := os.Stat(path)
		return err
	}
}
