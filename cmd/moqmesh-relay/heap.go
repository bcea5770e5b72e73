package main

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// heapFloor is the heap, in bytes, below which the collector is not to run. A relay
// of a few hundred viewers lives in some MiB but makes as much garbage as a large
// one: collected at twice that, it would pause its viewers once a second.
const heapFloor = 64 << 20

// A large heap takes long to collect, and viewers wait meanwhile: where the machine has
// memory to spare it is collected less often, and the collector is less in a hurry. What
// is no longer used may then take up to sparePercent of what is alive, as long as that is
// no more than one part in spareParts of the memory.
const (
	sparePercent = 300
	spareParts   = 16
)

// Bounds of the collector's percentage: at the lower one a heap is as large as Go
// has it by default.
const (
	usualPercent = 100
	mostPercent  = 1600
)

// heapLook is the time between two looks at the heap.
const heapLook = time.Second

// tuneHeap fits the collector to the heap and to the memory, until ctx ends. GOGC and
// GOMEMLIMIT, where they are set, take precedence.
func tuneHeap(ctx context.Context) {
	percent, limit := int(proc.ReadHeap().Percent), debug.SetMemoryLimit(-1)
	defer debug.SetGCPercent(percent) // as they were
	defer debug.SetMemoryLimit(limit)
	for {
		memory, _ := proc.ReadOwnMemory() // unknown: none to spare, and no limit
		if next := percentFor(proc.ReadHeap().Live, memory.Total); next != percent && os.Getenv("GOGC") == "" {
			debug.SetGCPercent(next)
			percent = next
		}
		if next := limitFor(memory.Total); next != limit && os.Getenv("GOMEMLIMIT") == "" {
			debug.SetMemoryLimit(next)
			limit = next
		}
		if timing.Sleep(ctx, heapLook) != nil {
			return
		}
	}
}

// limitFor is how much of the memory Go may take before it collects whatever the percentage
// says: nine tenths, since the kernel counts socket buffers and the program itself, too.
func limitFor(memory uint64) int64 {
	if memory == 0 {
		return math.MaxInt64
	}
	return int64(memory - memory/10)
}

// percentFor is the percentage for a heap that has so many bytes alive on a machine of so
// much memory, in steps of a hundred: to change it stops the world for a moment.
func percentFor(live, memory uint64) int {
	if live == 0 {
		return mostPercent
	}
	floor := (heapFloor - min(live, heapFloor)) / live * 100
	spare := min(memory/spareParts/live*100, sparePercent)
	return int(min(max(floor, spare, usualPercent), mostPercent))
}
