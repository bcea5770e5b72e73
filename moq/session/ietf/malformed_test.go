package ietf_test

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// A request that the draft does not allow ends the session. It is a subscription with these
// parameters.
func TestMalformedRequests(t *testing.T) {
	all, counted, typed := [2]moqt.Version{moqt.Draft14, moqt.Draft22}, [2]moqt.Version{moqt.Draft14, moqt.Draft15}, [2]moqt.Version{moqt.Draft17, moqt.Draft22}
	deltas := [2]moqt.Version{moqt.Draft16, moqt.Draft22}
	tests := []struct {
		name   string
		drafts [2]moqt.Version
		params string
		code   moqt.CloseCode
	}{
		{"bytes behind it", all, "0000", moqt.CloseProtocolViolation},
		{"nothing", all, "", moqt.CloseProtocolViolation},
		{"fewer parameters than it says", all, "03", moqt.CloseProtocolViolation},
		{"a parameter twice", counted, "0202010201", moqt.CloseProtocolViolation},
		{"a parameter twice", deltas, "0202010001", moqt.CloseProtocolViolation},
		{"an unknown parameter", typed, "013f00", moqt.CloseProtocolViolation},
		{"a parameter of other messages", typed, "010801", moqt.CloseProtocolViolation},
		{"a flag of 2", deltas, "011002", moqt.CloseProtocolViolation},
		{"an unknown order", deltas, "012203", moqt.CloseProtocolViolation},
		{"numbers beyond 64 bits", typed, "020201ffffffffffffffffff01", moqt.CloseProtocolViolation},
		{"an unknown filter", [2]moqt.Version{moqt.Draft15, moqt.Draft19}, "01210109", moqt.CloseProtocolViolation},
		{"a filter of five fields", [2]moqt.Version{moqt.Draft20, moqt.Draft21}, "0121050101010101", moqt.CloseProtocolViolation},
		{"an unknown filter", [2]moqt.Version{moqt.Draft22, moqt.Draft22}, "012109", moqt.CloseProtocolViolation},
		{"a token that makes no sense", all, "01030109", moqt.CloseKeyValueFormatting},
	}
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, tt := range tests {
			if v < tt.drafts[0] || v > tt.drafts[1] {
				continue
			}
			server, _ := served(t)
			c, r := speak(t, v, server, moqt.Setup{})
			b := moqt.Subscribe{Track: cameraTrack}.Append(nil, c.d)
			b = append(b[:len(b)-1], unhex(t, tt.params)...) // without the count of 0
			binary.BigEndian.PutUint16(b[1:], uint16(len(b)-3))
			c.stream = "C bidi#0 >"
			c.say(c.stream, hex.EncodeToString(b))
			expectClose(t, r, tt.name, tt.code)
		}
	})
}

func unhex(t *testing.T, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// expectClose checks that we have ended the session with a code.
func expectClose(t *testing.T, r *running, name string, code moqt.CloseCode) {
	t.Helper()
	time.Sleep(5 * time.Second)
	synctest.Wait()
	var closed *core.CloseError
	select {
	case err := <-r.ended:
		if !errors.As(err, &closed) || closed.Code != core.SessionCode(code) || closed.Remote {
			t.Errorf("%s: the session ended with %v, want %v", name, err, code)
		}
	default:
		t.Errorf("%s: the session goes on", name)
	}
}
