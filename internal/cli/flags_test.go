package cli

import (
	"strings"
	"testing"
	"time"
)

// Flags take what settings take.
func TestFlagForms(t *testing.T) {
	f := NewFlags("x", "", "")
	var wait time.Duration
	var once bool
	var list []string
	var bytes int
	f.SizeVar(&bytes, "size", 1, "")
	f.DurationVar(&wait, "wait", time.Second, "")
	f.BoolVar(&once, "once", false, "")
	f.Var(ListFlag(&list, ","), "list", "")
	if _, err := f.ParseArgs([]string{"--wait", "1d", "--size=64k", "--once=YES", "--list", "a, b,"}, 0); err != nil || wait != 24*time.Hour || !once || bytes != 64000 || len(list) != 2 || list[1] != "b" {
		t.Errorf("parse = %v, %v, %q, %v", wait, once, list, err)
	}
	for flag, want := range map[string]string{"--wait=5": `--wait: found "5", want a duration such as "10s" or "500ms"`, "--once=maybe": `--once: found "maybe", want true or false`,
		"--size=much": `--size: found "much", want bytes such as 4096`} {
		if _, err := f.ParseArgs([]string{flag}, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("parse %s = %v, want %s", flag, err, want)
		}
	}
}
