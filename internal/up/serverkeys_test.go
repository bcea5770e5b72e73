package up

import (
	"regexp"
	"strings"
	"testing"
)

func TestEveryOperatorGetsANewKey(t *testing.T) {
	const old = "ok_0123456789abcdefghijklmnop"
	got := withNewOperatorKeys(old + "\n\n# the night shift\r\n " + old + "q anna operate # until May")
	want := regexp.MustCompile(`^ok_\w{26}\n\n# the night shift\r\n ok_\w{26} anna operate # until May$`)
	if !want.MatchString(got) || strings.Contains(got, old) {
		t.Errorf("the file is now %q, want new keys in %s", got, want)
	}
}
