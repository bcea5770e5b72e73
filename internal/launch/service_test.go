package launch

import (
	"bufio"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestServiceIsInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	pid := filepath.Join(t.TempDir(), "child.pid")
	r, w := io.Pipe()
	log, err := CreateLog(filepath.Join(t.TempDir(), "child.log"), w)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	done := make(chan error, 1)
	go func() {
		done <- Service{
			Name: "child", Program: "sh", Log: log, PIDFile: pid,
			Args: []string{"-c", "trap 'echo bye; exit 0' INT; echo up; while :; do sleep 0.05; done"},
		}.Run(ctx)
		w.Close()
	}()
	lines := bufio.NewScanner(r)
	if !lines.Scan() || lines.Text() != "up" {
		t.Fatalf("the child said %q: %v", lines.Text(), lines.Err())
	}
	cancel()
	if !lines.Scan() || lines.Text() != "bye" {
		t.Errorf("interrupted, the child said %q", lines.Text())
	}
	io.Copy(io.Discard, r)
	if err := <-done; err != nil {
		t.Error(err)
	}
	// The child's output may come before the file is written; Run's return does not.
	if id, err := os.ReadFile(pid); err != nil || len(id) < 2 {
		t.Errorf("process id %q, %v", id, err)
	}
}

func TestServiceThatEnds(t *testing.T) {
	tests := map[string]struct {
		command []string
		want    string
	}{
		"by itself": {[]string{"true"}, "child has ended (exit status 0)"},
		"missing":   {[]string{"/does/not/exist"}, "start child: "},
		"badly":     {[]string{"sh", "-c", "echo no port >&2; exit 3"}, "child has ended (exit status 3); the end of its log:\nno port"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			err := Service{Name: "child", Program: tt.command[0], Args: tt.command[1:], Log: testLog(t, new(strings.Builder))}.Run(t.Context())
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want %q in it", err, tt.want)
			}
		})
	}
}

func TestServiceStartsAgain(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	done := make(chan error, 1)
	log := testLog(t, new(strings.Builder))
	go func() {
		done <- Service{
			Name: "child", Program: "sh", Args: []string{"-c", "echo $LIFE; sleep 0.05"}, Env: []string{"LIFE=good"},
			Log: log, Notices: w, Again: time.Millisecond,
		}.Run(ctx)
		w.Close()
	}()
	lines := bufio.NewScanner(r)
	for _, want := range []string{"child has ended (exit status 0); it starts again in 1ms", "child starts again", "child has ended (exit status 0)"} {
		if !lines.Scan() || !strings.HasPrefix(lines.Text(), want) {
			t.Fatalf("got %q, want %q", lines.Text(), want)
		}
	}
	cancel()
	io.Copy(io.Discard, r)
	if err := <-done; err != nil || !strings.HasPrefix(log.Tail(), "good\ngood") {
		t.Errorf("error %v, log %q", err, log.Tail())
	}
}

// The demo may be interrupted at the moment at which a program starts, or starts again.
func TestServiceIsInterruptedBeforeItStarts(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := (Service{Name: "child", Program: "true", Log: testLog(t, new(strings.Builder))}).Run(ctx); err != nil {
		t.Error(err)
	}
}

func TestServiceIsKilled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	kill, done := make(chan struct{}), make(chan error, 1)
	go func() {
		done <- Service{
			Name: "child", Program: "sleep", Args: []string{"60"}, Log: testLog(t, new(strings.Builder)), Notices: w, Again: time.Hour, Kill: kill,
		}.Run(ctx)
		w.Close()
	}()
	kill <- struct{}{}
	lines := bufio.NewScanner(r)
	if !lines.Scan() || lines.Text() != "child has ended (signal: killed); it starts again in 1h0m0s" {
		t.Errorf("killed, it says %q", lines.Text())
	}
	cancel()
	io.Copy(io.Discard, r)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// A program that is killed soon after its start comes back, one that gives up does not.
func TestServiceIsKilledEarly(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	flag := filepath.Join(t.TempDir(), "was here")
	err := Service{
		Name: "child", Program: "sh", Log: testLog(t, new(strings.Builder)), Notices: io.Discard, Again: 200 * time.Millisecond,
		Args: []string{"-c", `[ -e "$0" ] && exit 7; touch "$0"; kill -9 $$`, flag},
	}.Run(ctx)
	if err == nil || !strings.Contains(err.Error(), "exit status 7") {
		t.Errorf("error %v, want that of the second run", err)
	}
}
