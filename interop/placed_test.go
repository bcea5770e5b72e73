//go:build interop

package interop

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// placedGroup is how many frames a group of placed frames has.
const placedGroup = 8

// placed is a frame that tells its place. py/frames.py and moqtail/src/main.rs make the same.
func placed(group, index int) string {
	text := fmt.Sprintf("%d/%d/", group, index)
	return text + strings.Repeat(string("abcdefgh"[index]), 20+600*index-len(text))
}

// placedFile has placed frames for minutes, a line each, for moqmesh publish.
func placedFile(t *testing.T) string {
	t.Helper()
	path, err := writePlaced()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

var writePlaced = sync.OnceValues(func() (string, error) {
	dir, err := testproc.SharedDir()
	if err != nil {
		return "", err
	}
	var b bytes.Buffer
	for group := range 1000 {
		for index := range placedGroup {
			fmt.Fprintln(&b, placed(group, index))
		}
	}
	path := filepath.Join(dir, "frames")
	return path, os.WriteFile(path, b.Bytes(), 0o600)
})

// expectGroups waits until a viewer has written so many groups of placed frames to the file, one
// after the other: each whole, in order and once.
func expectGroups(t *testing.T, file string, groups int) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprintf("%d groups", groups), func() error {
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		whole, err := judge(string(b[:bytes.LastIndexByte(b, '\n')+1]))
		if err != nil {
			t.Fatal(err)
		}
		if whole < groups {
			return fmt.Errorf("%w: %d whole groups in a row, %d frames in all", testproc.ErrNotYet, whole, bytes.Count(b, []byte("\n")))
		}
		return nil
	})
}

// judge counts the groups that are whole from the second on, up to the first that is not: a viewer
// may come inside a group. What can no longer become right is an error.
func judge(came string) (whole int, err error) {
	next := map[int]int{} // index of the next frame, by group
	first := -1
	for line := range strings.Lines(came) {
		line = strings.TrimSuffix(line, "\n")
		var group, index int
		if _, err := fmt.Sscanf(line, "%d/%d/", &group, &index); err != nil || index < 0 || index >= placedGroup || line != placed(group, index) {
			return 0, fmt.Errorf("damaged frame %.40q of %d bytes", line, len(line))
		}
		if first < 0 {
			first, next[group] = group, index
		}
		if index != next[group] {
			return 0, fmt.Errorf("frame %d of group %d came where %d was due", index, group, next[group])
		}
		next[group]++
	}
	for next[first+1+whole] == placedGroup {
		whole++
	}
	return whole, nil
}

func TestJudge(t *testing.T) {
	lines := func(group int, indexes ...int) (text string) {
		for _, i := range indexes {
			text += placed(group, i) + "\n"
		}
		return text
	}
	all := []int{0, 1, 2, 3, 4, 5, 6, 7}
	for _, c := range []struct {
		name, came string
		whole      int
		fails      bool
	}{
		{"nothing", "", 0, false},
		{"joined inside a group", lines(4, 6, 7) + lines(5, all...) + lines(6, all...) + lines(7, 0, 1), 2, false},
		{"side by side", lines(0, 0) + lines(2, all...) + lines(1, all...), 2, false},
		{"a group is missing", lines(0, all...) + lines(1, all...) + lines(3, all...), 1, false},
		{"out of order", lines(0, all...) + lines(1, 0, 2), 0, true},
		{"twice", lines(0, all...) + lines(1, all...) + lines(1, 0), 0, true},
		{"damaged", lines(0, 0) + "0/1/bbb\n", 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if whole, err := judge(c.came); whole != c.whole || (err != nil) != c.fails {
				t.Errorf("judge = %d, %v, want %d groups, an error: %v", whole, err, c.whole, c.fails)
			}
		})
	}
}
