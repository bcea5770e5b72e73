//go:build e2e && linux

package diagnosis

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// inject causes the plan's fault, and returns when it is over.
func (r *route) inject(t *testing.T, v *viewer) {
	f := r.plan.fault
	switch f.place {
	case apitypes.PlaceEncoder:
		r.spoilEncoder(t)
	case apitypes.PlaceUplink:
		r.spoilNetwork(t, 0)
	case apitypes.PlaceLink:
		r.spoilNetwork(t, 1+f.index)
	case apitypes.PlaceConnection:
		r.spoilNetwork(t, len(r.networks)-1)
	case apitypes.PlaceRelay:
		r.spoilRelay(t)
	case apitypes.PlaceTranscoder:
		r.spoilTranscoder(t)
	case apitypes.PlaceDevice:
		v.screen.spoil(f.kind)
		time.Sleep(f.length)
		v.screen.spoil("")
	default:
		time.Sleep(f.length)
	}
}

func (r *route) spoilNetwork(t *testing.T, index int) {
	f, shape := r.plan.fault, r.plan.networks[index]
	switch f.kind {
	case "narrow":
		shape.Rate, shape.Queue = streamRate*(0.4-0.3*f.amount), 16<<10
	case "lossy":
		shape.Loss, shape.Burst = 0.45+0.3*f.amount, 4
	case "cut":
		shape.Loss, shape.Burst = 0.999999, 0
	}
	r.networks[index].Reshape(shape)
	time.Sleep(f.length)
	r.networks[index].Reshape(r.plan.networks[index])
}

// reconnect starts the encoder again if a fault of its uplink has ended it, as OBS would. SRT gives up after 5 s of silence.
func (r *route) reconnect(t *testing.T) {
	if r.plan.fault.place == apitypes.PlaceUplink && r.encoder.Stays(time.Millisecond) != nil {
		r.startEncoder(t)
	}
}

func (r *route) spoilEncoder(t *testing.T) {
	if r.plan.fault.kind != "crash" {
		r.starve(t, r.encoder.PID())
		return
	}
	r.encoder.Kill()
	time.Sleep(r.plan.fault.length / 2)
	r.startEncoder(t)
}

func (r *route) spoilRelay(t *testing.T) {
	relay := r.Relays[r.plan.fault.index]
	if r.plan.fault.kind != "crash" {
		r.starve(t, relay.PID())
		return
	}
	relay.Kill()
	time.Sleep(r.plan.fault.length / 2)
	r.Start(t, relay.Part)
}

func (r *route) spoilTranscoder(t *testing.T) {
	pids := children(t, r.Transcoder.PID())
	if r.plan.fault.kind != "slow ffmpeg" {
		pids = append(pids, r.Transcoder.PID())
	}
	r.starve(t, pids...)
}

// starve keeps processes from running: for the whole fault if that is a hang, and else for most of each moment.
func (r *route) starve(t *testing.T, pids ...int) {
	f := r.plan.fault
	stop := time.Duration((1.2 + f.amount) * float64(time.Second))
	if f.kind == "hang" {
		stop = f.length
	}
	signal := func(s syscall.Signal) {
		for _, pid := range pids {
			_ = syscall.Kill(pid, s) // a transcoder may have replaced its ffmpeg
		}
	}
	for end := time.Now().Add(f.length); time.Now().Before(end); {
		signal(syscall.SIGSTOP)
		time.Sleep(stop)
		signal(syscall.SIGCONT)
		time.Sleep(150 * time.Millisecond)
	}
}

// children returns the processes that one has started.
func children(t *testing.T, parent int) (pids []int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent)) // the pattern is valid
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for _, field := range strings.Fields(string(text)) {
			pid, err := strconv.Atoi(field)
			if err != nil {
				t.Fatal(err)
			}
			pids = append(pids, pid)
		}
	}
	if len(pids) == 0 {
		t.Fatalf("process %d has no children", parent)
	}
	return pids
}
