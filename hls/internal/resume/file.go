package resume

import (
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"
)

const format = 1

// entry is one stream. A file is a sequence of them in the encoding gob.
type entry struct {
	Format  int
	Written time.Time
	Stream  []byte   // as JSON, with empty parts
	Media   [][]byte // the data of each part, which JSON would take ten times as long to read
}

var errParts = errors.New("the media does not fit the playlists")

// Write replaces a file. It takes the media out of the streams. A file that is cut short keeps its first streams.
func Write(name string, now time.Time, streams []Stream) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	out := gob.NewEncoder(f)
	for _, s := range streams {
		e := entry{Format: format, Written: now, Media: s.takeMedia()}
		e.Stream, err = json.Marshal(s)
		if err == nil {
			err = out.Encode(e)
		}
		if err != nil {
			break
		}
	}
	return errors.Join(err, f.Close())
}

// Read calls take with each stream in a file, unless that was written before a time.
func Read(name string, since time.Time, take func(Stream)) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	for in := gob.NewDecoder(f); ; {
		var e entry
		var s Stream
		switch err := in.Decode(&e); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case e.Format != format:
			return fmt.Errorf("it has the format %d, and this release reads %d", e.Format, format)
		case e.Written.Before(since):
			return nil
		}
		if err := json.Unmarshal(e.Stream, &s); err != nil {
			return err
		}
		if err := s.putMedia(e.Media); err != nil {
			return err
		}
		take(s)
	}
}

// takeMedia empties the parts, and returns their data. Gaps stay gaps.
func (s *Stream) takeMedia() (media [][]byte) {
	for _, list := range s.partLists() {
		*list = slices.Clone(*list) // segments share their lists
		for i, p := range *list {
			media = append(media, p.Data)
			(*list)[i].Data = p.Data[:0]
		}
	}
	return media
}

// putMedia undoes takeMedia.
func (s *Stream) putMedia(media [][]byte) error {
	for _, list := range s.partLists() {
		if len(media) < len(*list) {
			return errParts
		}
		for i, data := range media[:len(*list)] {
			if len(data) > 0 {
				(*list)[i].Data = data
			}
		}
		media = media[len(*list):]
	}
	return nil
}
