//go:build lint

package lint

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// git runs a git command in the repository and returns its output.
func git(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command(testproc.Tool(t, "git"), args...)
	cmd.Dir = testtool.Root()
	return string(testproc.Run(t, "git", cmd))
}

// gitFiles returns the file names that a git command lists.
func gitFiles(t *testing.T, command string, args ...string) []string {
	t.Helper()
	list := git(t, append([]string{command, "-z"}, args...)...)
	return strings.FieldsFunc(list, func(r rune) bool { return r == 0 })
}
