package demo

import (
	"bytes"
	_ "embed"
	"io"
)

// film is made by film.sh.
//
//go:embed film.mp4
var film []byte

// Film returns an MP4 with pictures and sound whose end fits its beginning.
func Film() io.ReadSeeker { return bytes.NewReader(film) }
