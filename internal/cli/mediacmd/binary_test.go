package mediacmd

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/moqmesh/moqmesh/internal/cli"
)

func TestBinaryKind(t *testing.T) {
	ts := func(timed string) []byte {
		return []byte(strings.Repeat(timed+"G\x40\x11\x10\x00\x42\xf0"+strings.Repeat("\xff", 181), 3))
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		z.Write([]byte{byte(r.Uint32())})
	}
	z.Close()
	for name, tt := range map[string]struct {
		head []byte
		want string
	}{
		"MP4":                     {fromHex(t, "00000020 66747970 69736f6d 00000200 69736f6d69736f32617663316d703431"), "MP4"},
		"QuickTime":               {fromHex(t, "00000008 77696465 00a3f2b1 6d646174 0000"), "MP4"},
		"a fragment":              {fromHex(t, "00000064 6d6f6f66 00000010 6d666864 00000000 00000001"), "MP4"},
		"a transport stream":      {ts(""), "an MPEG transport stream"},
		"one from a recorder":     {ts("\x00\x01\x02\x03"), "an MPEG transport stream"},
		"WebM":                    {fromHex(t, "1a45dfa3 9f4286810142f7810142f2810442f381084282847765626d"), "Matroska or WebM"},
		"FLV":                     {fromHex(t, "464c5601 05 00000009 00000000"), "FLV"},
		"H.264":                   {fromHex(t, "00000001 6764001eacd940a02ff9"), "raw video"},
		"WAV":                     {[]byte("RIFF\x24\x08\x00\x00WAVEfmt \x10\x00\x00\x00"), "WAV"},
		"gzip":                    {packed.Bytes(), "binary"},
		"a program":               {fromHex(t, "7f454c46 02010100 00000000 00000000 03003e00 01000000"), "binary"},
		"a beginning of one byte": {[]byte{0}, "binary"},
	} {
		if got := binaryKind(tt.head[:min(headSize, len(tt.head))]); got != tt.want {
			t.Errorf("%s is %q, want %q", name, got, tt.want)
		}
	}
}

func fromHex(t *testing.T, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(s, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestTextOfAllEncodings: what people save as text is text, however a first read cuts it.
func TestTextOfAllEncodings(t *testing.T) {
	const text = "Größe: 5 €\r\n日本語のテキスト 🎥\n\tЖизнь\n"
	long := strings.Repeat(text, 40)
	texts := map[string][]byte{
		"nothing":                   nil,
		"UTF-8":                     []byte(long),
		"UTF-8 with a mark":         []byte("\ufeff" + long),
		"a word with a box's name":  []byte("Die freedom of speech\n"),
		"a line that begins with G": []byte("G" + strings.Repeat("=", 187) + "G" + strings.Repeat("=", 187) + "G\n"),
		"Windows-1252":              []byte("Gr\xf6\xdfe: 5 \x80\r\n\x93na\xefve\x94\r\n"),
		"Shift-JIS":                 []byte("\x93\xfa\x96{\x8c\xea\x82\xcc\x83e\x83L\x83X\x83g\r\n"),
		"ISO-2022-JP":               []byte("\x1b$BF|K\\8l\x1b(B\n"),
		"DOS, with its end":         []byte("\xc9\xcd\xcd\xbb\r\n\xba\x81 \xba\r\n\x1a"),
		"colours of a terminal":     []byte("\x1b[31merror\x1b[0m\a\n"),
		"fields between controls":   []byte("8=FIX.4.4\x019=65\x0135=A\x0149=X\x01\n"),
		"one letter":                {0xe9},
	}
	for name, order := range map[string]binary.AppendByteOrder{"little": binary.LittleEndian, "big": binary.BigEndian} {
		for mark, begin := range map[string]string{"": "", " with a mark": "\ufeff"} {
			var wide, wider []byte
			for _, u := range utf16.Encode([]rune(begin + long)) {
				wide = order.AppendUint16(wide, u)
			}
			for _, r := range begin + long {
				wider = order.AppendUint32(wider, uint32(r))
			}
			texts["UTF-16 "+name+mark], texts["UTF-32 "+name+mark] = wide, wider
		}
	}
	for name, head := range texts {
		for n := range min(headSize, len(head)) + 1 {
			if n%2 == 1 && strings.Contains(name, "UTF-16") || n%4 != 0 && strings.Contains(name, "UTF-32") {
				continue // units come whole: programs write them so
			}
			if got := binaryKind(head[:n]); got != "" {
				t.Errorf("%s is %q by its first %d bytes, want text", name, got, n)
				break
			}
		}
	}
}

// TestPublishRefusesMedia: a film is no list of lines, from a file and from a pipe; with --raw it is taken.
func TestPublishRefusesMedia(t *testing.T) {
	film := fromHex(t, "00000020 66747970 69736f6d 00000200 69736f6d69736f32617663316d703431 00000008 66726565 0a0a0a0a")
	file := filepath.Join(t.TempDir(), "film.mp4")
	if err := os.WriteFile(file, film, 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	status := cli.Dispatch(t.Context(), "moqmesh", []cli.Command{Publish}, []string{"publish", "moqt://127.0.0.1:1/", "--name", "film", file}, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out})
	want := "moqmesh publish: " + file + " is MP4, which has no lines: --media publishes its video and audio, and --raw its bytes as they are\n"
	if status != cli.ExitFailed || out.String() != want {
		t.Errorf("status %d, %q; want %d, %q", status, out.String(), cli.ExitFailed, want)
	}

	var frames []string
	write := func(frame []byte) error { frames = append(frames, string(frame)); return nil }
	var refused *binaryError
	if err := (&publish{}).input(t.Context(), bytes.NewReader(film), write); !errors.As(err, &refused) || len(frames) > 0 {
		t.Errorf("a pipe: %v after %d frames, want a refusal before the first", err, len(frames))
	}
	if err := (&publish{raw: true, frameSize: 1000}).input(t.Context(), bytes.NewReader(film), write); err != nil || len(frames) != 1 || frames[0] != string(film) {
		t.Errorf("with --raw: %v, frames %q; want all of it", err, frames)
	}
}

// TestFirstLineWaitsForNoOther: lines that are typed are published as they come.
func TestFirstLineWaitsForNoOther(t *testing.T) {
	in, keyboard := io.Pipe()
	lines := make(chan string)
	ended := make(chan error, 1)
	go func() {
		ended <- (&publish{}).input(t.Context(), in, func(frame []byte) error { lines <- string(frame); return nil })
	}()
	for _, line := range []string{"one", "two"} {
		io.WriteString(keyboard, line+"\n")
		if got := <-lines; got != line {
			t.Errorf("published %q, want %q", got, line)
		}
	}
	keyboard.Close()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
