// Package testbrowser drives Chromium for tests, and serves the pages of test/js and interop/js.
package testbrowser

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Browser is a headless Chromium, driven through browser.mjs. Tests may use it concurrently: each page has its own
// browser context.
type Browser struct {
	driver *exec.Cmd
	log    strings.Builder // the driver's standard error; valid once exited is closed
	exited chan struct{}

	mu       sync.Mutex // guards the rest
	requests io.WriteCloser
	lastID   int
	pending  map[int]chan response
}

var (
	// browserSlots limits the tests that have pages open. Playing video takes most of a core, and a page that starves drops frames.
	browserSlots = make(chan struct{}, runtime.NumCPU())

	sharedOnce    sync.Once
	sharedBrowser *Browser
	sharedErr     error
)

// Shared returns the browser that the tests of a package share, as soon as a processor is free for this test's pages.
func Shared(t *testing.T) *Browser {
	t.Helper()
	cmd := driverCommand(t)
	sharedOnce.Do(func() {
		if sharedBrowser, sharedErr = launchDriver(cmd); sharedErr == nil {
			testproc.AtExit(sharedBrowser.quit)
		}
	})
	if sharedErr != nil {
		t.Fatal(sharedErr)
	}
	return sharedBrowser
}

// Launch starts a browser for this test alone. configure adds options of Chromium, or puts it on another host.
func Launch(t *testing.T, configure func(*exec.Cmd)) *Browser {
	t.Helper()
	cmd := driverCommand(t)
	configure(cmd)
	b, err := launchDriver(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.quit)
	return b
}

// driverCommand holds one of browserSlots until the test ends.
func driverCommand(t *testing.T) *exec.Cmd {
	t.Helper()
	cmd := Node(t, ToolsDir, "browser.mjs", testproc.Tool(t, "chromium"))
	browserSlots <- struct{}{}
	t.Cleanup(func() { <-browserSlots })
	return cmd
}

func launchDriver(cmd *exec.Cmd) (*Browser, error) {
	b := &Browser{driver: cmd, exited: make(chan struct{}), pending: make(map[int]chan response)}
	cmd.Stderr, cmd.WaitDelay = &b.log, time.Second
	responses, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if b.requests, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the browser's driver: %w", err)
	}
	go func() {
		defer close(b.exited)
		b.dispatch(responses)
		if err := cmd.Wait(); err != nil {
			b.log.WriteString(err.Error())
		}
	}()
	return b, nil
}

// dispatch hands each response to its caller, until the driver ends.
func (b *Browser) dispatch(responses io.Reader) {
	for decoder := json.NewDecoder(responses); ; {
		var r response
		if decoder.Decode(&r) != nil {
			return
		}
		b.mu.Lock()
		b.pending[r.ID] <- r
		delete(b.pending, r.ID)
		b.mu.Unlock()
	}
}

// quit closes the driver's input, on which it ends Chromium and itself.
func (b *Browser) quit() {
	b.requests.Close()
	select {
	case <-b.exited:
	case <-time.After(testproc.Timeout):
		_ = b.driver.Process.Kill() // it may have ended just now
		<-b.exited
	}
}

// request is an operation of browser.mjs.
type request struct {
	ID         int    `json:"id"`
	Op         string `json:"op"`
	Page       string `json:"page"`
	URL        string `json:"url,omitempty"`
	Expression string `json:"expression,omitempty"`
	Path       string `json:"path,omitempty"`
	Limit      int64  `json:"limit,omitempty"` // milliseconds; for "look", pixels
}

type response struct {
	ID    int             `json:"id"`
	Value json.RawMessage `json:"value"`
	Error string          `json:"error"`
}

// do sends one request and stores its result in value, unless that is nil.
func (b *Browser) do(r request, value any) error {
	result := make(chan response, 1)
	b.mu.Lock()
	b.lastID++
	r.ID, b.pending[b.lastID] = b.lastID, result
	b.mu.Unlock()
	if err := json.NewEncoder(b.requests).Encode(r); err != nil { // one Write, which os.File does not interleave with others
		return fmt.Errorf("browser driver: %w", err)
	}
	select {
	case got := <-result:
		if got.Error != "" {
			return errors.New(got.Error)
		}
		if value == nil || got.Value == nil {
			return nil
		}
		return json.Unmarshal(got.Value, value)
	case <-b.exited:
		return fmt.Errorf("the browser's driver has ended: %s", &b.log)
	case <-time.After(2 * testproc.Timeout): // after the driver's own timeout, whose message says more
		return fmt.Errorf("the browser does not answer %q", r.Op)
	}
}

// Memory returns the bytes that all processes of the browser take.
func (b *Browser) Memory(t *testing.T) (bytes float64) {
	t.Helper()
	if err := b.do(request{Op: "memory"}, &bytes); err != nil {
		t.Fatal(err)
	}
	return bytes
}
