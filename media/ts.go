package media

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/formats/mpegts"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

const (
	// The size and the first byte of a packet of an MPEG transport stream (ISO/IEC 13818-1).
	tsPacket, tsSync = 188, 0x47
	// maxProbe is how many bytes may come before the first program map, and maxEarly how many of them are kept.
	maxProbe, maxEarly = 32 << 20, 4 << 20
)

// tsStrides are the distances between packets: plain, with the time of an .m2ts, and with the error correction of DVB.
var tsStrides = []int{tsPacket, tsPacket + 4, tsPacket + 16}

// tsReader demultiplexes one program of a transport stream.
type tsReader struct {
	to      Sink
	want    int  // the number of the program; 0 = the first that can be played
	patient bool // see Live

	sections map[uint16]*section
	programs []*tsProgram // in the order of the PAT
	version  byte         // of the PAT
	chosen   *tsProgram
	over     bool   // no more maps will come
	early    []byte // the packets before one was chosen

	live     *Live   // nil until then
	used     bool    // an earlier one has delivered samples
	clock    tsClock // of all streams: theirs wrap around together
	entries  []tsEntry
	streams  []*tsStream
	skipped  []error
	buffered int // bytes in all streams

	eventStreams []*tsEventStream
	waiting      []waitingEvent
}

// ReadTS delivers the samples of an MPEG transport stream until it ends. Damaged frames are dropped. Cues of
// SCTE-35 and ID3 tags travel inside the samples, and a [Writer] that gets those publishes them.
func ReadTS(r io.Reader, to Sink) error { return ReadOptions{}.ReadTS(r, to) }

// ReadTS is [ReadTS] with options.
func (o ReadOptions) ReadTS(r io.Reader, to Sink) error {
	return (&tsReader{to: to, want: o.Program}).read(bufio.NewReader(r))
}

func (r *tsReader) read(in *bufio.Reader) error {
	defer r.dropWaitingEvents()
	if err := r.run(in); err != nil {
		return fmt.Errorf("read MPEG-TS: %w", err)
	}
	return nil
}

// findStride returns the distance between packets if some begin at the start of b, or else 0. At the end of the input one is enough.
func findStride(b []byte, atEnd bool) int {
	for _, stride := range tsStrides {
		n := 0
		for n < 3 && n*stride < len(b) && b[n*stride] == tsSync {
			n++
		}
		// The time before a packet of an .m2ts changes slowly, so its first bytes can look like sync bytes for a while.
		inTime := stride == tsPacket+4 && len(b) > stride+4 &&
			(b[4] == tsSync && b[stride+4] == tsSync || b[3] == tsSync && b[stride+3] == tsSync)
		if (n == 3 || atEnd && n*stride >= len(b)) && !inTime {
			return stride
		}
	}
	return 0
}

// strideProof is how many bytes findStride needs.
const strideProof = 2*(tsPacket+16) + 1

func (r *tsReader) run(in *bufio.Reader) error {
	stride := 0 // 0 = the next packet has to be found
	for probed := 0; r.live != nil || probed < maxProbe; {
		p, err := in.Peek(tsPacket)
		if err != nil {
			return r.end(err)
		}
		if stride == 0 || p[0] != tsSync {
			p, err = in.Peek(strideProof)
			stride = findStride(p, err != nil)
		}
		if stride > 0 {
			if err := r.packet(p[:tsPacket]); err != nil {
				return err
			}
		}
		n, _ := in.Discard(max(stride, 1)) // the next Peek fails, too
		if r.live == nil {
			probed += n
		}
	}
	return r.end(io.EOF)
}

// end delivers what is left when reading fails or the input is over.
func (r *tsReader) end(reason error) error {
	if reason != io.EOF {
		return reason
	}
	if r.over = true; r.live == nil {
		if err := r.choose(true); err != nil {
			return err
		}
	}
	for _, s := range r.streams {
		if err := s.finish(); err != nil {
			return err
		}
	}
	if err := r.live.Flush(); err != nil || r.used {
		return err
	}
	return r.live.unusable(r.skipped)
}

func (r *tsReader) packet(p []byte) error {
	const nullPID = 0x1FFF
	pid, start := uint16(p[1]&0x1F)<<8|uint16(p[2]), p[1]&0x40 != 0
	f := cmaf.Fields{Rest: p[4:]}
	var adaptation []byte
	if p[3]&0x20 != 0 {
		adaptation = f.Take(int(f.Uint(1)))
	}
	if p[1]&0x80 != 0 || p[3]&0x10 == 0 || f.Short || pid == nullPID { // damaged, which the next one shows, or no payload
		return nil
	}
	if pid == 0 || slices.ContainsFunc(r.programs, func(p *tsProgram) bool { return p.pid == pid }) {
		return r.tables(pid, start, f.Rest)
	}
	if r.live == nil {
		if len(r.early) >= maxEarly {
			r.early = r.early[:0]
			warn(r.to, WarnNoKey, "have the sender repeat its PAT and PMT twice a second", "what came long before the first program map is left out")
		}
		r.early = append(r.early, p...)
	}
	for _, s := range r.streams {
		if s.pid != pid {
			continue
		}
		repeated, lost := s.follow(p, adaptation, f.Rest)
		if repeated {
			return nil
		}
		if p[3]&0xC0 != 0 {
			r.live.drop(WarnTrack, "descramble it first", "%s is scrambled", s.out.name)
			s.out.absent = true
			return nil
		}
		err := s.payload(start, lost, f.Rest)
		s.padded = p[3]&0x20 != 0 && (len(adaptation) == 0 || adaptation[0] == 0 || adaptation[len(adaptation)-1] == 0xFF)
		return err
	}
	for _, s := range r.eventStreams {
		if s.pid == pid {
			s.packet(p, adaptation, f.Rest)
		}
	}
	return nil
}

// continuity follows the continuity counter of a PID (section 2.4.3.3).
type continuity struct {
	begun, counts bool // it has had a packet, and its counter has moved
	counter       byte
	last          []byte // the payload of the last packet
}

// follow takes a packet, and reports whether it repeats the last one, or whether packets before it are lost.
func (c *continuity) follow(p, adaptation, payload []byte) (repeated, lost bool) {
	counter := p[3] & 0xF
	if counter == c.counter && c.begun && bytes.Equal(payload, c.last) { // a packet may be sent twice, with another PCR
		return true, false
	}
	spliced := len(adaptation) > 0 && adaptation[0]&0x80 != 0
	c.counts = c.counts || c.begun && counter != c.counter // some senders never count
	lost = c.counts && !spliced && (c.counter+1)&0xF != counter
	c.begun, c.counter, c.last = true, counter, append(c.last[:0], payload...)
	return false, lost
}

// carry follows the map of the chosen program. Streams that stay as they are do not notice a change of others.
func (r *tsReader) carry(entries []tsEntry) error {
	if len(entries) == 0 || slices.Equal(entries, r.entries) {
		return nil
	}
	carried := slices.DeleteFunc(slices.Clone(entries), func(e tsEntry) bool { return e.codec == 0 })
	if len(carried) == 0 {
		return nothingToPlay(refusals(entries))
	}
	if len(carried) > MaxTracks {
		return errTracks
	}
	for _, s := range slices.Clone(r.streams) {
		if !slices.Contains(carried, s.tsEntry) {
			if err := cmp.Or(s.finish(), r.live.Flush()); err != nil {
				return err
			}
			r.remove(s)
		}
	}
	if len(r.streams) == 0 {
		r.used = r.used || r.live != nil && r.live.used
		r.live = NewLive(r.to)
		r.live.patient, r.live.attach = r.patient, r.attachEvents
	}
	r.skipped = refusals(entries)
	for _, e := range entries {
		switch {
		case slices.Contains(r.entries, e), e.data != 0:
		case e.codec != 0:
			r.streams = append(r.streams, newTSStream(r, e))
		case e.media:
			skip(r.to, e.refusal())
		default:
			skipData(r.to, fmt.Sprintf("PID %d has %s", e.pid, e.name))
		}
	}
	r.carryEvents(entries)
	r.entries = entries
	return nil
}

func (r *tsReader) remove(s *tsStream) {
	s.discard()
	r.live.Remove(s.out)
	r.streams = slices.DeleteFunc(slices.Clone(r.streams), func(other *tsStream) bool { return other == s }) // callers range over it
}

// refuse leaves out a stream whose frames show that it cannot be carried.
func (r *tsReader) refuse(s *tsStream, reason error) error {
	reason = fmt.Errorf("PID %d: %w", s.pid, reason)
	r.remove(s)
	if r.skipped = append(r.skipped, reason); len(r.streams) == 0 {
		return nothingToPlay(r.skipped)
	}
	skip(r.to, reason)
	return nil
}

// tsClock counts on where timestamps wrap around. Unlike the library's decoder it does not begin at 0: they may be the time of day.
type tsClock struct {
	mpegts.TimeDecoder
	first int64
	begun bool
}

func (c *tsClock) unwrap(timestamp int64) int64 {
	if !c.begun {
		c.first, c.begun = timestamp, true
	}
	return c.first + c.Decode(timestamp)
}
