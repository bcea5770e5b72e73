// Package testtiming holds the measurements that test/timing shares with the packages of test/long.
package testtiming

import (
	"cmp"
	"os"
	"os/exec"
	"slices"
	"testing"
)

// Median returns the middle value, or the zero value if there is none.
func Median[T cmp.Ordered](all []T) (m T) {
	if len(all) == 0 {
		return m
	}
	return slices.Sorted(slices.Values(all))[len(all)/2]
}

// PreferUs asks the kernel to prefer this session's programs to those of others, if we may.
func PreferUs(t *testing.T) {
	const file = "/proc/self/autogroup"
	if err := os.WriteFile(file, []byte("-15"), 0o644); err != nil {
		t.Logf("not preferred to other programs: %v", err)
		return
	}
	t.Cleanup(func() { _ = os.WriteFile(file, []byte("0"), 0o644) })
}

// RequireClick makes a browser want a click before it lets a page sound, as it does by itself.
func RequireClick(cmd *exec.Cmd) {
	cmd.Args = append(cmd.Args, "--autoplay-policy=document-user-activation-required")
}
