package worker

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

// The tests here are not parallel: a script cannot be run while the child of another test holds it open for writing.

// traced marks the command line of a worker's ffmpeg, and returns a function that finds the running process by that mark.
func traced(t *testing.T, c *Config) (find func() *os.Process) {
	mark := "comment=" + rand.Text()
	c.Program.Options = []string{"-metadata", mark}
	return func() *os.Process {
		all, _ := filepath.Glob("/proc/[0-9]*/cmdline")
		for _, file := range all {
			if line, _ := os.ReadFile(file); strings.Contains(string(line), mark) {
				pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
				must(t, err)
				p, err := os.FindProcess(pid)
				must(t, err)
				return p
			}
		}
		t.Fatal("ffmpeg is not running")
		return nil
	}
}

// running returns a viewer who has the first group of a rendition, and the ffmpeg that makes it.
func running(t *testing.T) (studio, *camera, *viewer, *os.Process) {
	var newest func() *os.Process
	s := newStudio(t, func(c *Config) { newest = traced(t, c) })
	c := s.publish("cam", plain)
	b, _ := s.take("cam")
	format, _ := s.only(b)
	v := s.watch(b, format)
	await(t, "a group", func() bool { return len(v.got()) == 15 })
	return s, c, v, newest()
}

func TestFFmpegHasOnlyPipesAndLimits(t *testing.T) {
	t.Setenv("MOQMESH_TRANSCODE_CONNECT", "https://relay.example/?jwt=secret")
	_, _, _, p := running(t)
	folder := fmt.Sprintf("/proc/%d/", p.Pid)
	files, _ := filepath.Glob(folder + "fd/*")
	for _, file := range files {
		if target, _ := os.Readlink(file); !strings.HasPrefix(target, "pipe:") && target != os.DevNull {
			t.Errorf("it has %s open", target)
		}
	}
	if env, err := os.ReadFile(folder + "environ"); err != nil || strings.Contains(string(env), "secret") {
		t.Errorf("its environment: %q, %v", env, err)
	}
	limits, _ := os.ReadFile(folder + "limits")
	if !regexp.MustCompile(`Max file size +0 +0 .*\nMax data size +1073741824 +1073741824`).Match(limits) {
		t.Errorf("its limits:\n%s", limits)
	}
}

func TestFFmpegIsReplaced(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP} {
		t.Run(signal.String(), func(t *testing.T) {
			if signal == syscall.SIGSTOP {
				testtool.Slow(t)
			}
			s, c, v, p := running(t)
			must(t, p.Signal(signal))
			for range 3 {
				c.step()
			}
			last := v.groups()[0] + 3
			await(t, "the newest group", func() bool { got := v.got(); return len(got)%15 == 0 && got[len(got)-1].Group == last })
			if n := s.Failures.Load(); n != 1 {
				t.Errorf("%d failures, want 1", n)
			}
			v.leave()
			runFFmpeg(t, v.file, "-i - -f null")
		})
	}
}

// On an overloaded host, ffmpeg can take longer to start than it may hang later on. Its successor would take just as long.
func TestSlowStartOfFFmpegIsNoFailure(t *testing.T) {
	testtool.Slow(t)
	s := newStudio(t, func(c *Config) {
		script := filepath.Join(t.TempDir(), "ffmpeg")
		must(t, os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh\nmkdir \"$0.once\" && sleep 11\nexec %s \"$@\"\n", c.Program.Path), 0o755))
		c.Program.Path = script
		c.Program.Sandbox = sandbox.Policy{} // the script creates a folder
	})
	s.publish("cam", plain)
	b, _ := s.take("cam")
	s.only(b)
	if n := s.Failures.Load(); n != 0 {
		t.Errorf("%d failures, want none", n)
	}
}
