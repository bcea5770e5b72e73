package share

import "testing"

func TestLevel(t *testing.T) {
	for want, amounts := range map[int64][]int64{100: {10, 90}, 90: {500, 10}, 40: {60, 20, 60}, 25: {30, 30, 30, 30}} {
		if got := Level(amounts, 100); got != want {
			t.Errorf("Level(%v, 100) = %d, want %d", amounts, got, want)
		}
	}
}
