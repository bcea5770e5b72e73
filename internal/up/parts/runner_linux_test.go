package parts

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/service"
)

// roleVariable makes the test binary a supervisor or one of its parts.
const roleVariable = "PARTS_TEST_ROLE"

// fakeStages are the parts of the fake supervisor, in the order in which it starts them.
var fakeStages = []string{"control", "meter", "relay", "archive", "ingest"}

// The roles begin in init, because launch.Main needs the main thread.
func init() {
	switch os.Getenv(roleVariable) {
	case "supervisor":
		runtime.LockOSThread()
		launch.Main(func() int { return fakeSupervisor(os.Args[1]) })
	case "part":
		service.Main(fakePart)
	}
}

// fakeSupervisor starts each part in a stage of its own, and runs until one fails. The parts inherit its standard output.
func fakeSupervisor(dir string) int {
	failedc := make(chan error, len(fakeStages))
	r := Runner{
		Dir: dir, Logs: dir, Policy: launch.Service{Notices: io.Discard, Files: []*os.File{os.Stdout}},
		Echo: func(Part) io.Writer { return nil }, Failed: func(err error) { failedc <- err },
	}
	self, err := os.Executable()
	for _, name := range fakeStages {
		if err == nil {
			_, err = r.Start(Part{Name: name, File: name, Program: self, Args: []string{name}, Env: []string{roleVariable + "=part"}})
		}
	}
	if err == nil {
		err = <-failedc
	}
	fmt.Println(err)
	return 1
}

// fakePart writes one line when it runs, and its name when it is told to stop.
func fakePart(ctx context.Context, p *service.Process) int {
	report := os.NewFile(3, "report")
	if _, err := fmt.Fprintln(report, "running"); err != nil {
		return 1
	}
	<-ctx.Done()
	if _, err := fmt.Fprintln(report, p.Args[0]); err != nil {
		return 1
	}
	return 0
}

// Linux signals all parts of a killed supervisor at once. If they stopped at once, the archive would miss the ingest's last frames.
func TestPartsOfAKilledSupervisorStopInOrder(t *testing.T) {
	cmd := exec.Command(os.Args[0], t.TempDir())
	cmd.Env = append(os.Environ(), roleVariable+"=supervisor")
	supervisor, out, err := launch.StartPiped("the supervisor", cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { supervisor.Kill(); _ = out.Close() })
	lines := bufio.NewScanner(out)
	for range fakeStages {
		if !lines.Scan() || lines.Text() != "running" {
			t.Fatalf("a part has not started: %q, %v", lines.Text(), lines.Err())
		}
	}
	supervisor.Kill()
	var stopped []string
	for lines.Scan() {
		stopped = append(stopped, lines.Text())
	}
	if want := []string{"ingest", "archive", "relay", "meter", "control"}; !slices.Equal(stopped, want) || lines.Err() != nil {
		t.Errorf("the parts have stopped in the order %q, %v; want %q", stopped, lines.Err(), want)
	}
}
