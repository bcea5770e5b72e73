package testheap

import (
	"runtime"
	"sync"
	"testing"
)

func TestSpareItemsAreNotRetained(t *testing.T) {
	const megabyte, spare, kept = 1 << 20, 32, 8
	var pool sync.Pool
	before := Retained().HeapAlloc
	inUse := make([]byte, kept*megabyte)
	buffers := make([]*[megabyte]byte, spare)
	for i := range buffers {
		buffers[i] = new([megabyte]byte)
	}
	for _, b := range buffers {
		pool.Put(b)
	}
	if got := (Retained().HeapAlloc - before + megabyte/2) / megabyte; got != kept {
		t.Errorf("%d MiB are retained, want %d", got, kept)
	}
	runtime.KeepAlive(inUse)
	runtime.KeepAlive(&pool)
}
