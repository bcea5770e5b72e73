package feed

import "testing"

func TestMissingGroupsAreNoticed(t *testing.T) {
	var c GroupCount
	for _, group := range []uint64{100, 200, 200, 201, 201, 203, 204} {
		if got := c.Skips(group); got != (group == 203) {
			t.Errorf("Skips(%d) = %v", group, got)
		}
	}
}
