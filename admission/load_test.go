package admission

import (
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// second is a reading a second after the first, when usage rose by u.
func second(u Usage) (float64, Cause) {
	const boot = 1000 * time.Hour
	first := Usage{At: start, Used: boot, CPUs: u.CPUs, Waits: 5000, LongWaits: 70, Periods: 90, Throttled: 80, Sent: 1 << 40}
	if u.Idle >= 0 {
		first.Idle = boot
		u.Idle += boot
	} else {
		u.Idle = 0
	}
	u.At, u.Used = start.Add(time.Second), u.Used+boot
	u.Waits, u.LongWaits, u.Periods, u.Throttled, u.Sent = u.Waits+5000, u.LongWaits+70, u.Periods+90, u.Throttled+80, u.Sent+1<<40
	var l Load
	l.Observe(first)
	return l.Observe(u)
}

func TestBusy(t *testing.T) {
	const unknown = -1
	for name, c := range map[string]struct {
		u     Usage
		busy  float64
		cause Cause
	}{
		"idle":                        {Usage{CPUs: 2, Idle: 2 * time.Second}, 0, CPU},
		"half":                        {Usage{CPUs: 2, Used: time.Second, Idle: time.Second}, 0.5, CPU},
		"all":                         {Usage{CPUs: 2, Used: 2 * time.Second}, 1, CPU},
		"others take a quarter":       {Usage{CPUs: 1, Used: 600 * time.Millisecond, Idle: 150 * time.Millisecond}, 0.8, CPU},
		"others take nearly all":      {Usage{CPUs: 2, Used: 100 * time.Millisecond}, 0.1, CPU},
		"quota below the CPUs":        {Usage{CPUs: 1.5, Used: 1200 * time.Millisecond, Idle: 6 * time.Second}, 0.8, CPU},
		"nobody tells of idle time":   {Usage{CPUs: 2, Used: time.Second, Idle: unknown}, 0.5, CPU},
		"idle count fell":             {Usage{CPUs: 1, Used: 900 * time.Millisecond, Idle: 0}, 1, CPU},
		"long waits":                  {Usage{CPUs: 2, Idle: time.Second, Waits: 1000, LongWaits: 11}, 1, Waiting},
		"one wait in a hundred":       {Usage{CPUs: 2, Idle: 2 * time.Second, Waits: 2000, LongWaits: 20}, 0, CPU},
		"a few long waits of a quiet": {Usage{CPUs: 2, Idle: 2 * time.Second, Waits: 50, LongWaits: 10}, 0, CPU},
		"throttled":                   {Usage{CPUs: 2, Idle: time.Second, Periods: 10, Throttled: 2}, 1, Throttled},
		"throttled once":              {Usage{CPUs: 2, Idle: 2 * time.Second, Periods: 10, Throttled: 1}, 0, CPU},
		"sends too much":              {Usage{CPUs: 2, Idle: time.Second, Sent: 1001, MaxSend: 1000}, 1, Bandwidth},
		"sends what it may":           {Usage{CPUs: 2, Idle: 2 * time.Second, Sent: 1000, MaxSend: 1000}, 0, CPU},
	} {
		t.Run(name, func(t *testing.T) {
			busy, cause := second(c.u)
			if math.Abs(busy-c.busy) > 1e-9 || cause != c.cause {
				t.Errorf("busy = %v (%s), want %v (%s)", busy, cause, c.busy, c.cause)
			}
		})
	}
}

// The figure is of the last second: what was before is forgotten within it.
func TestBusyLooksBackASecond(t *testing.T) {
	var l Load
	u := Usage{At: start, CPUs: 1, Idle: time.Hour}
	var busy float64
	for i := range 40 {
		u.At = u.At.Add(step)
		if i < 20 {
			u.Used += step
		} else {
			u.Idle += step
		}
		busy, _ = l.Observe(u)
		switch i {
		case 19:
			if busy < 0.99 {
				t.Errorf("busy = %v after 2 s of work, want 1", busy)
			}
		case 24:
			if busy < 0.45 || busy > 0.55 {
				t.Errorf("busy = %v after half a second of rest, want 0.5", busy)
			}
		}
	}
	if busy != 0 {
		t.Errorf("busy = %v after 2 s of rest, want 0", busy)
	}
}

func TestBusyIsAlwaysAShare(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l Load
		u := Usage{At: start, CPUs: 1}
		for range 200 {
			ms := func(name string, most int) time.Duration {
				return time.Duration(rapid.IntRange(0, most).Draw(t, name)) * time.Millisecond
			}
			u.At, u.Used, u.Idle = u.At.Add(ms("passed", 300)), u.Used+ms("used", 900), u.Idle+ms("idle", 900)
			if busy, _ := l.Observe(u); !(busy >= 0 && busy <= 1) {
				t.Fatalf("busy = %v", busy)
			}
			if len(l.readings) > maxReadings {
				t.Fatalf("%d readings kept", len(l.readings))
			}
		}
	})
}

func TestWaitsCountOnlyWhileTheyLast(t *testing.T) {
	for _, tt := range []struct {
		slow int // of ten readings have long waits
		want Cause
	}{{4, CPU}, {9, CPU}, {10, Waiting}} {
		var l Load
		u := Usage{At: start, CPUs: 1, Idle: time.Hour}
		var cause Cause
		for i := range 30 {
			u.At, u.Idle, u.Waits = u.At.Add(step), u.Idle+step, u.Waits+100
			if i%10 < tt.slow {
				u.LongWaits += 90
			}
			_, cause = l.Observe(u)
		}
		if cause != tt.want {
			t.Errorf("long waits in %d of ten readings: the cause is %s, want %s", tt.slow, cause, tt.want)
		}
	}
}
