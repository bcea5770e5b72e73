package media

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// maxBox bounds a box that is held in memory: the moov of a film of a day, or a fragment of 10 s at 200 Mbit/s.
const maxBox = 256 << 20

// mp4Reader reads an MP4 (ISO/IEC 14496-12), fragmented or not.
type mp4Reader struct {
	boxReader
	to     Sink
	live   *Live // nil before the first moov
	movie  movie
	origin int64 // of the ftyp
	used   bool  // an earlier moov had samples

	headless   bool   // a moof has come before any moov
	complete   bool   // the moov has listed all samples
	tables     bool   // the moov lists samples, which a pipe brings in the next mdat
	moof       []byte // waits for its mdat
	moofOffset int64
}

func (r *mp4Reader) run() error {
	err := r.boxes()
	if r.live == nil && err == nil {
		if r.headless {
			return fmt.Errorf("fragments without a moov box: put their init segment before them: %w", io.ErrUnexpectedEOF)
		}
		err = fmt.Errorf("no moov box: %w", io.ErrUnexpectedEOF)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("the file was not finished (recording interrupted or copy incomplete): %w", err)
	}
	switch {
	case r.live == nil:
		return err
	case err != nil && !errors.Is(err, io.ErrUnexpectedEOF):
		return err
	}
	if end := r.live.Flush(); err != nil || end != nil || r.used {
		return cmp.Or(err, end)
	}
	return r.live.unusable(r.movie.skipped)
}

func (r *mp4Reader) boxes() error {
	for {
		start := r.offset
		name, size, err := r.header()
		if err == io.EOF || err != nil && r.complete { // cameras append data of their own
			return nil
		}
		if err != nil {
			return err
		}
		if size == toEnd && r.live != nil && (name != "mdat" || r.moof == nil) {
			return nil
		}
		if err := r.box(name, start, size); err != nil {
			return err
		}
	}
}

// box reads or skips the content of the box that began at start.
func (r *mp4Reader) box(name string, start, size int64) error {
	offset := r.offset
	r.headless = r.headless || name == "moof" && r.live == nil
	wanted := name == "moov" || name == "moof" && r.live != nil || name == "mdat" && (r.moof != nil || r.tables)
	switch {
	case name == "mdat" && r.live == nil && r.file == nil:
		return ErrNotFragmented
	case size > toEnd-offset && !wanted: // a recorder sets the size of its mdat when it stops
		return fmt.Errorf("box %q has no end, and no moov comes before it: %w", name, io.ErrUnexpectedEOF)
	case name == "ftyp" && r.live != nil: // another file follows the first, and counts its offsets from here
		r.origin = start
		return r.seek(offset + size)
	case name == "emsg":
		skipData(r.to, "the MP4 has event messages (emsg)")
		return r.seek(offset + size)
	case !wanted:
		return r.seek(offset + size)
	}
	rest := size == toEnd
	if rest {
		size = maxBox
	}
	content, err := r.content(size, maxBox)
	short := errors.Is(err, io.ErrUnexpectedEOF)
	switch {
	case short && rest:
	case short && name == "mdat" && r.moof != nil: // its first samples are there
		return cmp.Or(r.fragment(content, offset-r.origin), fmt.Errorf("box %q: %w", name, err))
	case err != nil:
		return fmt.Errorf("box %q: %w", name, err)
	}
	switch {
	case name == "moov":
		return r.begin(content)
	case name == "moof":
		if r.moof != nil {
			r.live.drop(WarnDamaged, adviceRemux, "a fragment has no media data")
		}
		r.moof, r.moofOffset = content, start-r.origin
		return nil
	case r.moof != nil:
		return r.fragment(content, offset-r.origin)
	}
	r.tables = false
	return r.readTables(int64(len(content)), (&cmaf.MediaData{Bytes: content, Offset: offset - r.origin}).Sample)
}

// begin takes the tracks of a moov. In a file it also reads the samples that the moov lists.
func (r *mp4Reader) begin(moov []byte) error {
	fragmented := child(moov, "mvex") != nil
	if r.file == nil && !fragmented {
		return ErrNotFragmented
	}
	m, err := parseMovie(moov)
	if err == nil && r.live != nil {
		err = r.live.Flush()
		r.used = r.used || r.live.used
	}
	if err != nil {
		return err
	}
	if len(m.tracks) == 0 {
		return nothingToPlay(m.skipped)
	}
	for _, reason := range m.skipped {
		skip(r.to, reason)
	}
	for _, name := range m.data {
		skipData(r.to, name)
	}
	r.movie, r.tables, r.complete, r.live = m, r.file == nil, !fragmented, NewLive(r.to)
	r.live.patient = r.file != nil
	for _, t := range m.tracks {
		if !fragmented && newSampleTable(t).count == 0 {
			warn(r.to, WarnTrack, adviceRemux, "track %d is empty", t.id)
			continue
		}
		t.out = r.live.Add()
		t.out.name, t.out.track = fmt.Sprintf("track %d", t.id), t.entries[0].track
	}
	if r.file == nil {
		return nil
	}
	resume := r.offset
	end, err := r.file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	r.offset = end
	left := end
	err = r.readTables(end, func(offset, size int64) ([]byte, error) {
		if offset < 0 || offset > end-r.origin-size || left < max(size, 1) { // tables may name the same bytes again and again
			return nil, cmaf.ErrOutside
		}
		if left -= max(size, 1); size > MaxFrame {
			r.live.tooLarge()
			return nil, nil
		}
		if err := r.seek(r.origin + offset); err != nil {
			return nil, err
		}
		return r.content(size, MaxFrame)
	})
	if err != nil {
		return err
	}
	return r.seek(resume)
}

// readTables delivers the samples that a moov lists, in decode order. There are no more of them than size.
func (r *mp4Reader) readTables(size int64, read func(offset, size int64) ([]byte, error)) error {
	var tables []*sampleTable
	for _, t := range r.movie.tracks {
		if table := newSampleTable(t); table.count > 0 {
			table.cut = findCut(*table, size)
			r.explainEdit(table)
			tables = append(tables, table)
		}
	}
	for {
		if tables = slices.DeleteFunc(tables, func(t *sampleTable) bool { return t.number >= t.count }); len(tables) == 0 {
			return nil
		}
		t := slices.MinFunc(tables, earlier)
		s, err := t.next(read)
		t.fragments.DTS = t.at
		switch {
		case err == cmaf.ErrOutside, err == errTables:
			r.live.drop(WarnTruncated, "copy the file anew, or let its writer finish", "track %d ends after %d of %d frames: %v", t.id, max(t.number, 1)-1, t.count, err)
			t.count, err = 0, nil
		case err == nil && len(s.Payload) > 0 && t.number >= t.cut.first && (t.number <= t.cut.last || !r.complete):
			t.cut.apply(t.edit.from, &s)
			err = r.deliver(mp4Sample{t.mp4Track, t.entry(t.description), s}, s.DTS)
		}
		if err != nil {
			return err
		}
	}
}

// explainEdit says where an edit list cannot be followed exactly.
func (r *mp4Reader) explainEdit(t *sampleTable) {
	const advice = `cut at key frames, or encode it anew with "-c:v libx264 -c:a aac"`
	switch {
	case t.edit.pieces > 1:
		warn(r.to, WarnEdit, advice, "the edit list of track %d has %d pieces, and what lies between them is shown", t.id, t.edit.pieces)
	case t.cut.late:
		warn(r.to, WarnEdit, advice, "the edit list of track %d begins just before a key frame, and the pictures up to there are left out", t.id)
	case t.cut.squeeze > 0:
		warn(r.to, WarnEdit, advice, "the edit list of track %d hides pictures that later ones need, and they are sent without duration", t.id)
	case t.cut.over:
		warn(r.to, WarnEdit, advice, "the edit list of track %d ends before pictures that earlier ones need, and they are shown", t.id)
	}
}

// fragment delivers the samples of an mdat in decode order.
func (r *mp4Reader) fragment(mdat []byte, offset int64) error {
	all, err := parseFragment(r.moof, r.moofOffset, &cmaf.MediaData{Bytes: mdat, Offset: offset}, r.movie.tracks)
	if err != nil {
		r.live.drop(WarnDamaged, adviceRemux, "the rest of a fragment is left out: %v", err)
	}
	r.moof = nil
	last := make(map[*mp4Track]int64)
	for _, s := range all {
		last[s.track] = s.DTS
	}
	slices.SortStableFunc(all, func(x, y mp4Sample) int {
		return cmp.Compare(x.track.time(x.DTS+x.track.edit.shift), y.track.time(y.DTS+y.track.edit.shift))
	})
	for _, s := range all {
		if err := r.deliver(s, last[s.track]); err != nil {
			return err
		}
	}
	return nil
}

// deliver passes on a sample that came together with those up to the time last.
func (r *mp4Reader) deliver(s mp4Sample, last int64) error {
	t, e := s.track, s.entry
	if t.out == nil {
		return nil
	}
	if e.err == nil {
		if err := e.unpack(&s.Sample); err != nil {
			t.out.damaged(err)
			return nil
		}
	}
	if e.err != nil {
		if !e.named {
			e.named, t.out.track, t.out.absent = true, nil, true
			r.movie.skipped = append(r.movie.skipped, t.fault(e.err))
			skip(r.to, t.fault(e.err))
		}
		return nil
	}
	if len(s.Payload) == 0 {
		return nil
	}
	s.Delay = t.time(last - s.DTS)
	t.retime(e, &s.Sample)
	if t.out.track != e.track {
		t.out.track, t.out.started, t.out.absent = e.track, false, false
	}
	if !t.out.admit(s.Sample) {
		return nil
	}
	return r.live.write(t.out, s.Sample)
}
