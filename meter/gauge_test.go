package meter

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/relay/admin"
)

func at(seconds float64) time.Time { return noon.Add(time.Duration(seconds * float64(time.Second))) }

func shown(v *float64) string {
	if v == nil {
		return "-"
	}
	return fmt.Sprintf("%.3f", *v)
}

func TestGaugeOfAProcess(t *testing.T) {
	host := &proc.Host{CPUs: 4, Total: 1000, Available: 250}
	g := gauge{byPID: true, memBytes: 400}
	process := func(cpu time.Duration, began uint64) *proc.Process {
		return &proc.Process{CPU: cpu, RSS: 100, Began: began}
	}
	for i, step := range []struct {
		r        reading
		cpu, mem string
	}{
		{reading{at: at(0), host: host, process: process(time.Second, 1)}, "-", "0.250"},
		{reading{at: at(2), host: host, process: process(3*time.Second, 1)}, "0.250", "0.250"}, // 2 s of 8
		{reading{at: at(4), host: host, process: process(time.Second, 2)}, "-", "0.250"},       // another process
		{reading{at: at(4), host: host, process: process(time.Second, 2)}, "-", "0.250"},       // no time has passed
		{reading{at: at(3), host: host, process: process(time.Minute, 2)}, "-", "0.250"},       // the clock was set back
		{reading{at: at(6), host: host}, "-", "-"},
		{reading{at: at(8), host: host, process: process(time.Second, 2)}, "-", "0.250"},
		{reading{at: at(9), host: host, process: process(time.Minute, 2)}, "1.000", "0.250"},
	} {
		if o := g.take(step.r); shown(o.cpu) != step.cpu || shown(o.mem) != step.mem {
			t.Errorf("reading %d: cpu %s, mem %s, want %s, %s", i, shown(o.cpu), shown(o.mem), step.cpu, step.mem)
		}
	}
	g = gauge{byPID: true, cores: 0.5} // without a limit the host's memory counts
	g.take(reading{at: at(0), host: host, process: process(0, 1)})
	if o := g.take(reading{at: at(2), host: host, process: process(time.Second/2, 1)}); shown(o.cpu) != "0.500" || shown(o.mem) != "0.750" {
		t.Errorf("cpu %s, mem %s", shown(o.cpu), shown(o.mem))
	}
}

func TestGaugeOfTheHost(t *testing.T) {
	var g gauge
	g.take(reading{at: at(0), host: &proc.Host{Busy: 10, Idle: 90, CPUs: 2, Total: 10, Available: 10}})
	o := g.take(reading{at: at(0), host: &proc.Host{Busy: 40, Idle: 100, CPUs: 2, Total: 10, Available: 7}})
	if shown(o.cpu) != "0.750" || shown(o.mem) != "0.300" {
		t.Errorf("cpu %s, mem %s", shown(o.cpu), shown(o.mem))
	}
	if o := g.take(reading{at: at(2), err: fmt.Errorf("admin port: status 401: %w", admin.ErrKey)}); o.ok || !o.refused {
		t.Errorf("a relay with another key: %+v", o)
	}
	if o := g.take(reading{at: at(2)}); o.cpu != nil || o.mem != nil {
		t.Errorf("without /proc: %+v", o)
	}
}

func TestGaugeOfTheRelay(t *testing.T) {
	var g gauge
	answer := func(seconds float64, life int64, sent uint64) reading {
		return reading{at: at(seconds), relay: admin.State{Started: time.Unix(life, 0), SentBytes: sent, Sessions: 1}}
	}
	timeout := fmt.Errorf("admin port: %w", os.ErrDeadlineExceeded)
	refused := fmt.Errorf("admin port: %w", syscall.ECONNREFUSED)
	for i, step := range []struct {
		r        reading
		ok, gone bool
		mbps     float64
	}{
		{reading{at: at(0), err: timeout}, false, false, 0}, // it never responded
		{answer(2, 1, 1e6), true, false, 0},
		{answer(4, 1, 2e6), true, false, 4},
		{answer(4, 1, 3e6), true, false, 4}, // no time has passed
		{answer(3, 1, 4e6), true, false, 4}, // the clock was set back
		{reading{at: at(6), err: timeout}, true, false, 4},
		{reading{at: at(9), err: timeout}, false, false, 0},
		{answer(10, 1, 11e6), true, false, 8},
		{reading{at: at(11), err: refused}, false, true, 0},
		{answer(12, 2, 20e6), true, false, 0}, // the relay was restarted
		{reading{at: at(13), err: errors.New("status 401")}, false, false, 0},
	} {
		o := g.take(step.r)
		if o.ok != step.ok || o.gone != step.gone || o.sendMbps != step.mbps || o.ok != (o.relay.Sessions == 1) {
			t.Errorf("reading %d: %+v, want ok %v, gone %v, %v Mbps", i, o, step.ok, step.gone, step.mbps)
		}
	}
}
