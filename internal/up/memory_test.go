package up

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

var (
	serverParts = append([]string{frontPart}, allParts...)
	joinedParts = []string{frontPart, plan.RelayPart, plan.MeterPart}
)

func TestMemoryTotal(t *testing.T) {
	for _, tt := range []struct {
		name    string
		setting config.Bytes
		host    proc.Memory
		wantMiB int64
	}{
		{"a cgroup's limit is all ours", 0, proc.Memory{Total: 1000 * mib, Limited: true}, 1000},
		{"a machine keeps a tenth", 0, proc.Memory{Total: 1000 * mib}, 900},
		{"a large machine keeps 1 GiB", 0, proc.Memory{Total: 65536 * mib}, 64512},
		{"the setting wins", 950 * mib, proc.Memory{Total: 1000 * mib}, 950},
		{"the setting cannot exceed a limit", 2000 * mib, proc.Memory{Total: 1000 * mib, Limited: true}, 1000},
		{"the setting needs no known host", 600 * mib, proc.Memory{}, 600},
	} {
		if got, _ := (MemorySettings{Total: tt.setting}).total(tt.host); got != tt.wantMiB*mib {
			t.Errorf("%s: %d MiB, want %d", tt.name, got/mib, tt.wantMiB)
		}
	}
}

// Whatever runs and whatever is fixed, the shares use up the budget and never exceed it.
func TestSharesAddUpToTheBudget(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		s := MemorySettings{Total: config.Bytes(920*mib + random.Int64N(16*mib<<random.IntN(13)))}
		if random.IntN(2) == 0 {
			s.Relay = config.Bytes(64*mib + random.Int64N(512*mib))
		}
		running := [][]string{serverParts, serverParts[:len(serverParts)-1], joinedParts}[random.IntN(3)]
		b, err := s.divide(proc.Memory{}, running)
		if err != nil {
			t.Fatal(err)
		}
		var sum int64
		for _, c := range s.claims() {
			got := b.of(c.part)
			sum += got
			switch {
			case !slices.Contains(running, c.part):
				if got != 0 {
					t.Fatalf("%s does not run, but has a share: %v", c.part, b)
				}
			case got < c.least, c.fixed != 0 && got != int64(c.fixed):
				t.Fatalf("%s has the wrong share with %+v: %v", c.part, s, b)
			}
		}
		if sum > b.total || sum < b.total-mib {
			t.Fatalf("the shares add up to %d: %v", sum, b)
		}
	}
}

// The manual has these figures.
func TestSharesOfAServer(t *testing.T) {
	for total, want := range map[config.Bytes]string{
		512 * mib:  "relay 61, ingest 72, archive 102, hls 105, transcode 57, control 51, meter 24, front 38.",
		1024 * mib: "relay 120, ingest 176, archive 128, hls 352, transcode 96, control 64, meter 24, front 64.",
		2048 * mib: "relay 324, ingest 391, archive 271, hls 597, transcode 198, control 94, meter 34, front 135.",
	} {
		if b, err := (MemorySettings{Total: total}).divide(proc.Memory{}, serverParts); err != nil || !strings.HasSuffix(b.String(), want) {
			t.Errorf("%v, %v; want %s", b, err, want)
		}
	}
}

func TestTooLittleMemoryIsRefused(t *testing.T) {
	small := proc.Memory{Total: 256 * mib, Limited: true}
	if _, err := (MemorySettings{}).divide(small, serverParts); err == nil || !strings.Contains(err.Error(), "the budget is 256 MiB (the cgroup's limit)") {
		t.Errorf("a server in 256 MiB: %v", err)
	}
	if _, err := (MemorySettings{}).divide(small, joinedParts); err != nil {
		t.Errorf("a joined relay in 256 MiB: %v", err)
	}
	if b, err := (MemorySettings{Relay: 250 * mib}).divide(small, joinedParts); err == nil {
		t.Errorf("a fixed share leaves too little for the others: %v", b)
	}
	if found := (MemorySettings{HLS: mib}).validate(); len(found) != 1 || found[0].Key != "memory.hls" {
		t.Errorf("a share of 1 MiB: %v", found)
	}
}

func TestUnknownMemoryLeavesOnlyFixedShares(t *testing.T) {
	b, err := MemorySettings{Relay: 100 * mib}.divide(proc.Memory{}, serverParts)
	if err != nil || !slices.Equal(b.shares, []memoryShare{{plan.RelayPart, 100 * mib}}) {
		t.Errorf("shares %v, error %v", b.shares, err)
	}
}

func TestIgnoredMemoryTotalIsReported(t *testing.T) {
	const notice = "memory.total asks for 4096 MiB, which is more than there is, and is ignored."
	for hostMiB, wantNotice := range map[uint64]bool{2048: true, 4096: false} {
		host := proc.Memory{Total: hostMiB * mib, Limited: true}
		b, err := MemorySettings{Total: 4096 * mib}.divide(host, serverParts)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(b.String(), notice) != wantNotice {
			t.Errorf("with %d MiB, up prints %q; want the notice: %t", hostMiB, b, wantNotice)
		}
	}
}
