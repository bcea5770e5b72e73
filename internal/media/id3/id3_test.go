package id3

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/test/testpack"
)

// tag and frame take less than 128 bytes.
func tag(version, flags byte, body string) string {
	return "ID3" + string([]byte{version, 0, flags, 0, 0, 0, byte(len(body))}) + body
}

func frame(id string, format byte, content string) string {
	return id + string([]byte{0, 0, 0, byte(len(content)), 0, format}) + content
}

var long = strings.Repeat("é", 200)

var tags = map[string]struct {
	tag  string
	want []Frame
}{
	"long": {string(testpack.ID3("score", long)), []Frame{{"TXXX", "score", long}}},
	"Latin-1": {
		tag(3, 0, frame("PRIV", 0, "a\x00b")+frame("TIT2", 0, "\x00\xE9\x00")+"\x00\x00"),
		[]Frame{{"TIT2", "", "é"}},
	},
	"UTF-16": {
		tag(4, 0, frame("TXXX", 0, "\x01\xFF\xFEa\x00\x00\x00\xFF\xFEb\x00")+
			frame("TPE1", 0, "\x02\x00c\x00\x00\x00d")),
		[]Frame{{"TXXX", "a", "b"}, {"TPE1", "", "c/d"}},
	},
	"broken UTF-8":       {tag(4, 0, frame("TIT2", 0, "\x03\xFF")), []Frame{{"TIT2", "", "\uFFFD"}}},
	"unsynchronised 2.3": {tag(3, 0x80, "TIT2\x00\x00\x00\x02\x00\x00\x00\xFF\x00"), []Frame{{"TIT2", "", "ÿ"}}},
	"flags of 2.4": {
		tag(4, 0, frame("TIT2", 0x43, "g\x00\x00\x00\x03\x00\xFF\x00a")),
		[]Frame{{"TIT2", "", "ÿa"}},
	},
	"extended 2.3": {
		tag(3, 0x40, "\x00\x00\x00\x06123456"+frame("TIT2", 0x20, "g\x00a")),
		[]Frame{{"TIT2", "", "a"}},
	},
	"extended 2.4, with a footer": {
		tag(4, 0x50, "\x00\x00\x00\x06\x01\x00"+frame("TIT2", 0, "\x00a")) + "3DI\x04\x00\x50\x00\x00\x00\x12",
		[]Frame{{"TIT2", "", "a"}},
	},
	"unreadable frames": {
		tag(4, 0, frame("TIT2", 8, "\x00a")+frame("TIT2", 0, "\x09a")+frame("TIT2", 0, "\x00ab")[:12]),
		nil,
	},
	"version 2.2": {tag(2, 0, "TT2\x00\x00\x06\x00hello"), nil},
}

func TestTags(t *testing.T) {
	for name, c := range tags {
		if size, ok := Size([]byte(c.tag + "more")); !ok || size != len(c.tag) {
			t.Errorf("%s: the size is %d, want %d", name, size, len(c.tag))
		}
		if got := TextFrames([]byte(c.tag)); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func FuzzTag(f *testing.F) {
	for _, c := range tags {
		f.Add([]byte(c.tag))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, frame := range TextFrames(b) {
			if !utf8.ValidString(frame.ID + frame.Description + frame.Text) {
				t.Errorf("%q is no text", frame)
			}
		}
	})
}
