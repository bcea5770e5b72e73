package meter

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// asWriter turns the test binary into a program that locks a file, overwrites part of it if half is set, and hangs.
const asWriter, half = "MOQMESH_TEST_WRITER", "MOQMESH_TEST_HALF"

func TestMain(m *testing.M) {
	name := os.Getenv(asWriter)
	if name == "" {
		os.Exit(m.Run())
	}
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err == nil {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX)
	}
	if err == nil && os.Getenv(half) != "" {
		_, err = f.WriteAt([]byte(`{"namespaces":{"/tn_y":{`), 0)
	}
	fmt.Println("locked", err)
	<-time.After(time.Minute) // killed by the parent much earlier
}

// A process that is killed while it holds the lock of the coordinator file, or while it writes, does not block others.
func TestWriterKilledUnderTheLock(t *testing.T) {
	for _, within := range []string{"", "1"} {
		f := newFolder(t)
		name := f.write("coordinator.json", `{"namespaces":{"/tn_z":{"61":"https://theirs/"}}}`)
		exe, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		writer := exec.Command(exe)
		writer.Env = append(os.Environ(), asWriter+"="+name, half+"="+within)
		out, err := writer.StdoutPipe()
		if err == nil {
			err = writer.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		if line, err := bufio.NewReader(out).ReadString('\n'); line != "locked <nil>\n" {
			t.Fatalf("the writer says %q, %v", line, err)
		}
		m, err := New(t.Context(), f.config("api"), Options{Transport: &host{}})
		if err != nil {
			t.Fatal(err)
		}
		m.apply.orders.take(0, heartbeat.Beat{}, heartbeat.Reply{Routes: scope(1, routes1)})
		short, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		if m.apply.round(short) {
			t.Error("the file was written past a lock")
		}
		cancel()
		writer.Process.Kill()
		writer.Wait()
		if !m.apply.round(t.Context()) || f.upstream() != "https://origin/" {
			t.Errorf("killed within its rewrite: %q; the upstream is %q", within, f.upstream())
		}
	}
}
