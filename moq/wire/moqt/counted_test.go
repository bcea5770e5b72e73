package moqt

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A peer that sends the number of its options reads none from our SETUP, and we read none from its
// empty list.
func TestSetupOfPeersThatCount(t *testing.T) {
	d := Dialect{Version: Draft18}
	if got, err := Decode(typeSetup, []byte{0}, d); err != nil || !cmp.Equal(got, Message(Setup{Counted: true})) {
		t.Errorf("Decode(00) = %+v, %v, want an empty setup that is counted", got, err)
	}
	if got, err := Decode(typeSetup, []byte{1}, d); err == nil {
		t.Errorf("Decode(01) = %+v, want an error", got)
	}
	framed := Setup{Implementation: "x", NoneFirst: true}.Append(nil, d)
	body := framed[4:] // after the type and the length
	if body[0] != 0 {
		t.Errorf("the options %x begin with a count of %d, want 0", body, body[0])
	}
	if got, err := Decode(typeSetup, body, d); err != nil || !cmp.Equal(got, Message(Setup{Implementation: "x"})) {
		t.Errorf("Decode(%x) = %+v, %v, want the implementation", body, got, err)
	}
}
