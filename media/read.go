package media

import (
	"bufio"
	"errors"
	"fmt"
	"io"
)

// Errors for input that has to be converted first. [Advice] says how.
var (
	ErrFormat        = errors.New("the input is neither MP4 nor MPEG-TS")
	ErrNotFragmented = errors.New("an MP4 that is not fragmented can only be read from a file")
	ErrCodec         = errors.New("no track that browsers play")
)

// Advice says which flags of ffmpeg avoid an error of [Read], or "" if none do.
func Advice(err error) string {
	switch {
	case errors.Is(err, ErrCodec):
		return `ffmpeg converts it with "-c:v libx264 -pix_fmt yuv420p -c:a aac"`
	case errors.Is(err, ErrFormat), errors.Is(err, ErrNotFragmented):
		return `ffmpeg converts it with "-c copy -f mpegts -" or "-c copy -f mp4 -movflags empty_moov+default_base_moof -frag_duration 1 -"`
	}
	return ""
}

// nothingToPlay is the error for a source whose tracks were all skipped.
func nothingToPlay(skipped []error) error {
	if len(skipped) == 0 {
		return ErrCodec
	}
	return fmt.Errorf("%w: %w", ErrCodec, skipped[0])
}

// Read delivers the samples of an MP4 or an MPEG transport stream until it ends. An MP4 that is not fragmented, as cameras and
// editors save it, has to be an [io.ReadSeeker] at its start.
func Read(r io.Reader, to Sink) error {
	in := bufio.NewReaderSize(r, 64<<10)
	head, err := in.Peek(4 * tsPacket)
	switch {
	case err != nil && err != io.EOF:
		return fmt.Errorf("read media: %w", err)
	case len(head) == 0:
		return fmt.Errorf("the input is empty: %w", err)
	case isMP4(head):
		mp4 := &mp4Reader{boxReader: boxReader{r: in}, to: to}
		if file, ok := r.(io.ReadSeeker); ok {
			if _, err := file.Seek(0, io.SeekStart); err == nil { // no pipe
				mp4.boxReader = boxReader{r: file, file: file}
			}
		}
		if err := mp4.run(); err != nil {
			return fmt.Errorf("read MP4: %w", err)
		}
		return nil
	}
	for at := 0; at < tsPacket && at+2*tsPacket < len(head); at++ { // a capture may start within a packet
		if head[at] == tsSync && head[at+tsPacket] == tsSync && head[at+2*tsPacket] == tsSync {
			_, _ = in.Discard(at) // it is buffered
			return ReadTS(in, to)
		}
	}
	return ErrFormat
}

func isMP4(head []byte) bool {
	if len(head) < 8 {
		return false
	}
	switch string(head[4:8]) {
	case "ftyp", "styp", "moov", "free", "wide", "mdat":
		return true
	}
	return false
}
