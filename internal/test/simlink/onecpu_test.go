package simlink

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Timers that are due at once in many goroutines crash the race detector without OneCPU.
func TestTimersDueAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		OneCPU(t)
		var waiting sync.WaitGroup
		for range 400 {
			waiting.Go(func() {
				for range 200 {
					<-time.After(0)
				}
			})
		}
		waiting.Wait()
	})
}
