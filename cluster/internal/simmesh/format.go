package simmesh

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
)

type trackID struct{ path, name string }

func (id trackID) String() string { return id.path + "/" + id.name }

// continuous reports whether the track never pauses.
func (id trackID) continuous() bool { return id.name == simscript.Video || id.name == simscript.Audio }

// format says which frames a track of a script has.
type format struct {
	trackID
	interval      time.Duration
	groupSize     int    // frames
	size, keySize int    // bytes of a frame, and of the first in a group
	layout        string // "" = plain frames
	numbers       testnumbers.Numbering
}

func (j *judge) formatOf(id trackID) format {
	set := j.settings
	f := format{trackID: id, interval: never, groupSize: 1, keySize: 40}
	if set.Has("numbers") {
		f.numbers = testnumbers.Of(set.Int("numbers", 0))
	}
	switch id.name {
	case simscript.Video:
		f.interval, f.groupSize = time.Second/time.Duration(set.Int("fps", 10)), set.Int("gop", 10)
		f.layout = set["layout"]
		size, broadcast := set.Int("size", 200), slices.Index(j.paths, id.path)
		f.size, f.keySize = set.FrameSize(size, broadcast), set.FrameSize(set.Int("key", size), broadcast)
	case simscript.Audio:
		f.interval = time.Second / time.Duration(set.Int("audio", 5))
	case simscript.Catalog:
		f.interval, f.keySize = cmp.Or(set.Duration("catalog", 0), never), 200
	case simscript.Chat:
		f.interval = cmp.Or(set.Duration("chat", 7*time.Second), never)
	}
	return f
}

// payload returns the content of a frame, which no other frame has. Its first byte is the publisher's index.
func (f format) payload(publisher, frame int) []byte {
	size := f.size
	if frame%f.groupSize == 0 {
		size = f.keySize
	}
	label := fmt.Appendf([]byte{byte(publisher)}, "%s/%s/%d", f.path, f.name, frame)
	return bytes.Repeat(label, size/len(label)+1)[:max(size, len(label))]
}
