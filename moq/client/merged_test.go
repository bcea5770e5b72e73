package client

import (
	"testing"
	"time"
)

// Each letter is a frame of one group. The first relay has left some out.
func TestResumeInAMergedGroup(t *testing.T) {
	for first, want := range map[string]string{"abc": "abcdef", "abd": "abdef", "ae": "aef", "bc": "bcdef", "c": "cdef"} {
		p, got := new(place), ""
		for _, frames := range []string{first, "abcdef"} {
			for i, letter := range []byte(frames) {
				f := Frame{Index: i}
				f.Timestamp, f.Payload = uint64(letter), []byte{letter}
				v := p.judge(f)
				if v != repeated {
					got += string(letter)
				}
				p.pass(time.Now(), f, v)
				p.same = true
			}
		}
		if got != want {
			t.Errorf("after %q the reader has %q, want %q", first, got, want)
		}
	}
}
