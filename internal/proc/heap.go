package proc

import "runtime/metrics"

// Heap is the memory use reported by the Go runtime, in bytes.
type Heap struct {
	// Live is the heap in use at the last garbage collection.
	Live uint64
	// Collection is the number of that collection.
	Collection uint64
	// Beside is the memory of the runtime that holds no objects but counts against its limit, such as stacks, and the
	// gaps between objects.
	Beside uint64
	// Percent is GOGC: how much the heap may grow until the next collection, relative to Live.
	Percent uint64
	// Limit is GOMEMLIMIT.
	Limit uint64
}

// ReadHeap returns the heap of this process now. It does not stop the world.
func ReadHeap() Heap {
	s := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/cycles/total:gc-cycles"}, {Name: "/gc/gogc:percent"}, {Name: "/gc/gomemlimit:bytes"},
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(s)
	h := Heap{Live: s[0].Value.Uint64(), Collection: s[1].Value.Uint64(), Percent: s[2].Value.Uint64(), Limit: s[3].Value.Uint64()}
	h.Beside = s[4].Value.Uint64()
	for _, heap := range s[5:] {
		h.Beside -= min(heap.Value.Uint64(), h.Beside)
	}
	return h
}

// garbageShare is the fraction of a limited heap reserved for garbage. With less, the collector would run all the time.
const garbageShare = 8

// Room returns how many bytes of live heap keep the process, including garbage, below total.
func (h Heap) Room(total uint64) uint64 {
	heap := total - min(h.Beside, total)
	room := uint64(float64(heap) * 100 / (100 + float64(h.Percent)))
	if h.Limit > total {
		return room
	}
	heap = h.Limit - min(h.Beside, h.Limit)
	return max(room, heap-heap/garbageShare)
}
