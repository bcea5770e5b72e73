//go:build long

package testtool

import "testing"

func TestLongFollowsTheTag(t *testing.T) {
	if !Long {
		t.Error("Long is false although the tag is set, so the long tier runs the short forms")
	}
}
