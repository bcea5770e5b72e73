//go:build long

package overload

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	model "github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// What a camera of TestMemoryLimit sends: 400 kB/s.
const (
	cameraFrame     = 25_000 // bytes
	cameraGroup     = 16     // frames, a second's worth
	cameraFrameTime = time.Second / cameraGroup
)

// A relay whose cache may take three quarters of its control group stays within it, and its viewers get everything,
// for ten minutes.
func TestMemoryLimit(t *testing.T) {
	const limit, cameras, last = int(400e6), 50, 10 * time.Minute
	group := memoryGroup(t, limit)
	c := testrelay.Config{Addr: testproc.FreeAddr(t)}
	file := filepath.Join(t.TempDir(), "relay.toml")
	if err := os.WriteFile(file, []byte(testrelay.NewerConfig(c)+"[cache]\ncapacity = \"75%\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := &testrelay.Relay{Kind: testrelay.Kinds["ours"], Addr: c.Addr}
	r.Process = testproc.Start(t, "relay", exec.Command("sh", "-c", `echo $$ >"$0" && exec "$1" "$2"`,
		filepath.Join(group, "cgroup.procs"), testproc.Program(t, "moqmesh-relay"), file))
	r.AwaitReady(t)

	ctx, stop := context.WithTimeout(t.Context(), last)
	defer stop()
	var all sync.WaitGroup
	defer all.Wait()
	for i := range cameras {
		name := fmt.Sprintf("camera/%d", i)
		all.Go(func() { sendPictures(ctx, t, r, name) })
		all.Go(func() { countPictures(ctx, t, r, name) })
	}
	select {
	case <-r.Process.Exited:
		t.Errorf("the relay ended after %v, killed for its memory? %v", last, r.Process.Err)
		stop()
	case <-ctx.Done():
	}
	all.Wait()
	most, _ := os.ReadFile(filepath.Join(group, "memory.max_usage_in_bytes")) // version 1 alone
	t.Logf("limit %d, most in use %s", limit, most)
}

// memoryGroup makes a control group with a limit, which ends with the test.
func memoryGroup(t *testing.T, limit int) string {
	t.Helper()
	for _, v := range []struct{ mount, limit string }{
		{"/sys/fs/cgroup/memory", "memory.limit_in_bytes"}, // version 1
		{"/sys/fs/cgroup", "memory.max"},
	} {
		dir := filepath.Join(v.mount, "moqmesh-"+strconv.Itoa(os.Getpid()))
		if os.Mkdir(dir, 0o700) != nil {
			continue
		}
		t.Cleanup(func() { os.Remove(dir) }) // processes that start later end before
		if os.WriteFile(filepath.Join(dir, v.limit), []byte(strconv.Itoa(limit)), 0o600) == nil {
			return dir
		}
	}
	testtool.Missing(t, "a memory control group", "run the test as root on Linux")
	return ""
}

// keepUp keeps a session with the relay up until ctx ends.
func keepUp(ctx context.Context, t *testing.T, r *testrelay.Relay, role lite.Role) (origin *model.Origin, left func()) {
	origin = model.NewOrigin(session.RandomID(), model.NewCache(16<<20))
	done := make(chan struct{})
	go func() {
		defer close(done)
		err := client.Run(ctx, r.URL("http"), client.Config{Origin: origin, Role: role, Dial: transport.DialConfig{WebSocketDelay: -1}}, nil)
		if ctx.Err() == nil {
			t.Errorf("session: %v", err)
		}
	}()
	return origin, func() { <-done }
}

func sendPictures(ctx context.Context, t *testing.T, r *testrelay.Relay, name string) {
	origin, left := keepUp(ctx, t, r, lite.RolePublisher)
	defer left()
	b := model.NewBroadcast(origin.Cache(), nil)
	w, err := b.Create("video", model.TrackInfo{Timescale: 1000, MaxAge: 10 * time.Second})
	if err != nil {
		t.Error(err)
		return
	}
	origin.Publish(name, b)
	tick := time.NewTicker(cameraFrameTime)
	defer tick.Stop()
	picture := make([]byte, cameraFrame)
	for n := uint64(0); ; n++ {
		g, err := w.Group(n)
		if err != nil {
			t.Error(err)
			return
		}
		for i := range uint64(cameraGroup) {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
			if err := g.WriteFrame(model.Frame{Timestamp: n*1000 + i*1000/cameraGroup, Payload: picture}); err != nil {
				t.Error(err)
				return
			}
		}
		if err := g.Close(); err != nil {
			t.Error(err)
			return
		}
	}
}

// countPictures watches a broadcast until ctx ends. From the first group that comes to the last but two, which may be
// under way at the end, each has to come whole.
func countPictures(ctx context.Context, t *testing.T, r *testrelay.Relay, name string) {
	origin, left := keepUp(ctx, t, r, lite.RoleSubscriber)
	defer left()
	news := origin.Watch(name, model.Reader{})
	defer news.Close()
	ev, err := news.Wait(ctx)
	if err != nil {
		t.Errorf("%s: %v", name, err)
		return
	}
	s, err := ev.Broadcast.Subscribe(model.TrackKey{Name: "video"}, model.SubscribeOptions{MaxAge: 10 * time.Second}, nil)
	if err != nil {
		t.Errorf("%s: %v", name, err)
		return
	}
	defer s.Close()
	var whole []uint64
	for {
		g, ok, err := s.NextGroup(ctx)
		for i := 0; ok && i < cameraGroup; i++ {
			_, ok, err = g.ReadFrame(ctx)
		}
		if ctx.Err() != nil {
			break
		}
		if !ok {
			t.Errorf("%s: group %d was cut short, or the track: %v", name, g.Sequence(), err)
			return
		}
		whole = append(whole, g.Sequence())
	}
	slices.Sort(whole)
	if len(whole) < 5 {
		t.Errorf("%s: only the groups %d came", name, whole)
		return
	}
	for i, n := range whole[:len(whole)-2] {
		if n != whole[0]+uint64(i) {
			t.Errorf("%s: group %d came in place of %d", name, n, whole[0]+uint64(i))
			return
		}
	}
}
