package main

import (
	"fmt"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// recentlyChanged returns the n folders among some whose Go files have changed last, in the working tree or in a commit.
func recentlyChanged(folders []string, n int) (recent []string, err error) {
	for _, command := range []string{
		"ls-files --others --exclude-standard", "diff --name-only HEAD", "log --max-count=100 --name-only --format=",
	} {
		out, err := exec.Command("git", append(strings.Fields(command), "--", "*.go")...).Output()
		if err != nil {
			return nil, fmt.Errorf("git %s: %w; name the packages with PKG", command, err)
		}
		for file := range strings.FieldsSeq(string(out)) {
			if folder := path.Dir(file); len(recent) < n && slices.Contains(folders, folder) && !slices.Contains(recent, folder) {
				recent = append(recent, folder)
			}
		}
	}
	return recent, nil
}
