//go:build e2e

package access

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestRecordingSwitch: the publisher and the relay's cache still have what was sent while recording was off.
func TestRecordingSwitch(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 0)
	a := w.addAccount()
	s := w.create(a, "show", true, false)
	live := a.shows[0]
	fetch := func(path, group string) (number, status int) {
		res, err := web.Get(w.relay + "/fetch/" + path + "/video?group=" + group + "&jwt=" + w.member)
		w.must(err)
		_ = res.Body.Close()
		number, _ = strconv.Atoi(res.Header.Get("Moq-Group"))
		return number, res.StatusCode
	}
	// pass returns a group from the middle of the next few.
	pass := func() int {
		w.check()
		first, _ := fetch(live.path(), "latest")
		testproc.Eventually(t, "groups pass", func() error {
			if newest, _ := fetch(live.path(), "latest"); newest < first+6 {
				return testproc.ErrNotYet
			}
			return nil
		})
		return first + 4
	}
	want := make(map[int]int)
	for _, status := range []int{http.StatusNotFound, http.StatusOK, http.StatusNotFound, http.StatusOK} {
		w.change(s, true, status == http.StatusOK, true)
		want[pass()] = status
	}
	for group, status := range want {
		if _, got := fetch(live.path()+"/.rewind/"+live.run+".hang", fmt.Sprint(group)); got != status {
			t.Errorf("group %d: status %d, want %d", group, got, status)
		}
	}
}
