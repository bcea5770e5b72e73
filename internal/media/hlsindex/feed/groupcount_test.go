package feed

import "testing"

func TestMissingGroupsAreNoticed(t *testing.T) {
	var c GroupCount
	for _, group := range []uint64{100, 200, 201, 201, 203, 204, 300} { // the numbers before the last are declared unused
		if got := c.Skips(group, group == 200 || group == 203); got != (group == 203) {
			t.Errorf("Skips(%d) = %v", group, got)
		}
	}
}
