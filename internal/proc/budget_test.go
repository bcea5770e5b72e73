package proc

import (
	"math"
	"runtime/debug"
	"testing"
)

func TestShareBoundsBudgetAndHeap(t *testing.T) {
	const mib = 1 << 20
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	t.Setenv("GOMEMLIMIT", "")
	t.Setenv(ShareVariable, "")
	whole := Budget()
	for _, ignored := range []string{"0", "-1", "much"} {
		t.Setenv(ShareVariable, ignored)
		if got := Budget(); got != whole {
			t.Errorf("with a share of %q, Budget() = %d, want %d", ignored, got, whole)
		}
	}

	t.Setenv(ShareVariable, "104857600")
	if got := Budget(); got != 100*mib {
		t.Errorf("Budget() = %d, want the share of 100 MiB", got)
	}
	if m, err := ReadOwnMemory(); err == nil && m.Total != 100*mib {
		t.Errorf("ReadOwnMemory().Total = %d, want the share of 100 MiB", m.Total)
	}
	LimitHeap()
	if got := debug.SetMemoryLimit(50 * mib); got != 80*mib {
		t.Errorf("the heap limit is %d, want 80 MiB", got)
	}
	LimitHeap()
	if got := debug.SetMemoryLimit(-1); got != 50*mib {
		t.Errorf("a lower heap limit of 50 MiB became %d", got)
	}
}
