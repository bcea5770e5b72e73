package client_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testquic"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// Groups of several frames arrive whole and in order, all of them before Close returns.
func TestPublishGroups(t *testing.T) {
	url, stop := startRelay()
	defer stop()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	p, err := client.Publish(ctx, url, "film", nil)
	if err != nil {
		t.Fatal(err)
	}
	const groups, frames = 20, 5
	read := make(chan string, 1)
	go func() {
		var got strings.Builder
		for f, err := range client.Subscribe(ctx, url, "film", "video", nil) {
			if err != nil {
				fmt.Fprint(&got, err)
			}
			fmt.Fprintf(&got, "%s ", f.Payload)
		}
		read <- got.String()
	}()
	video := p.Track("video")
	if err := video.Wanted(ctx); err != nil {
		t.Fatal(err)
	}
	var want strings.Builder
	for n := range groups {
		g, err := video.Group()
		if err != nil {
			t.Fatal(err)
		}
		for i := range frames {
			fmt.Fprintf(&want, "%d.%d ", n, i)
			if _, err := fmt.Fprintf(g, "%d.%d", n, i); err != nil {
				t.Fatal(err)
			}
		}
		if err := g.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if err := p.Close(); err != nil {
		t.Errorf("close: %v", err)
	}
	if got := <-read; got != want.String() {
		t.Errorf("read %q, want %q", got, want.String())
	}
	if _, err := video.Write(nil); err == nil {
		t.Error("a publisher that is closed takes frames")
	}
	if _, err := p.Track("late").Write(nil); err == nil {
		t.Error("a publisher that is closed takes tracks")
	}
}

// What trying again does not cure ends both at once, with its reason.
func TestSimpleRefusals(t *testing.T) {
	url, stop := startRelay()
	defer stop()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	long := strings.Repeat("x", 10_000)
	if _, err := client.Publish(ctx, url, long, nil); err == nil {
		t.Error("a name that no wire carries is taken")
	}
	for _, err := range client.Subscribe(ctx, url, long, "chat", nil) {
		if err == nil {
			t.Error("a name that no wire carries is looked for")
		}
	}
	p, err := client.Publish(ctx, url, "talk", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	p.Track("chat")
	for _, err := range client.Subscribe(ctx, url, "talk", "none", nil) {
		if !errors.Is(err, moq.ErrNotFound) {
			t.Errorf("a track that is not there ends with %v", err)
		}
	}
	server := testquic.Serve(t, protocol.Finished.ALPNs(), func(context.Context, *transport.Incoming) {})
	_, err = client.Publish(ctx, "moqt://"+server.String(), "talk", nil)
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); !ok {
		t.Errorf("a certificate that nobody has signed: %v", err)
	}
}

// A track does not end like a complete one if nothing of its last message was sent.
func TestLastMessageIsLost(t *testing.T) {
	url, stop := startRelay()
	defer stop()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	p, err := client.Publish(ctx, url, "alice", &client.Options{MaxAge: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	chat := p.Track("chat")
	if _, err := fmt.Fprint(chat, "hello"); err != nil {
		t.Fatal(err)
	}
	var ended error
	for _, err := range client.Subscribe(ctx, url, "alice", "chat", nil) {
		if ended = err; err != nil {
			break
		}
		last, err := chat.Group()
		if err != nil {
			t.Fatal(err)
		}
		last.Reset(io.ErrUnexpectedEOF)
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	}
	if !errors.Is(ended, client.ErrIncomplete) {
		t.Errorf("the loop has ended with %v", ended)
	}
}
