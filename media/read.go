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

// Errors of [Read] that say themselves what is wrong.
var (
	ErrUnusable = errors.New("no frame of the input can be used")
	ErrProgram  = errors.New("the input has no program")
)

// Advice says which flags of ffmpeg avoid an error of [Read], or "" if none do.
func Advice(err error) string {
	switch {
	case errors.Is(err, ErrCodec):
		return `ffmpeg converts it with "-c:v libx264 -pix_fmt yuv420p -c:a aac -ac 2"`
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
	err := skipped[0] // mostly the video, which is named last, next to the advice
	for _, reason := range skipped[1:min(len(skipped), MaxTracks)] {
		err = fmt.Errorf("%w, %w", reason, err)
	}
	return fmt.Errorf("%w: %w", ErrCodec, err)
}

// Read delivers the samples of an MP4 or an MPEG transport stream until it ends. An MP4 that is not fragmented, as cameras and
// editors save it, has to be an [io.ReadSeeker] at its start.
func Read(r io.Reader, to Sink) error { return ReadOptions{}.Read(r, to) }

// ReadOptions say what is read of an input.
type ReadOptions struct {
	// Program is the number of a program of a transport stream; 0 = the first that can be played.
	Program int
}

// Read is [Read] with options.
func (o ReadOptions) Read(r io.Reader, to Sink) error {
	in := bufio.NewReaderSize(r, 64<<10)
	head, err := in.Peek(tsPacket + 16 + strideProof)
	switch {
	case err != nil && err != io.EOF:
		return fmt.Errorf("read media: %w", err)
	case len(head) == 0:
		return fmt.Errorf("the input is empty: %w", err)
	case isMP4(head) && o.Program != 0:
		return fmt.Errorf("%w %d: it is an MP4", ErrProgram, o.Program)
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
	for at := range maxLeading {
		if head, _ = in.Peek(at + strideProof); len(head) <= at+2*tsPacket {
			break
		}
		if findStride(head[at:], false) > 0 {
			_, _ = in.Discard(at) // it is buffered
			ts := &tsReader{to: to, want: o.Program}
			if file, ok := r.(io.Seeker); ok {
				_, err := file.Seek(0, io.SeekCurrent)
				ts.patient = err == nil
			}
			return ts.read(in)
		}
	}
	return ErrFormat
}

// maxLeading is how many bytes may come before the first packet: a capture starts within one, or has a header of its own.
const maxLeading = 4096

func isMP4(head []byte) bool {
	if len(head) < 8 {
		return false
	}
	switch string(head[4:8]) {
	case "ftyp", "styp", "moov", "free", "skip", "wide", "mdat", "pnot", "uuid", "sidx":
		return true
	}
	return false
}
