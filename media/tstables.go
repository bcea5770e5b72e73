package media

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/scte35"
)

// tsCodec is a codec that is carried.
type tsCodec int

const (
	tsH264 tsCodec = iota + 1
	tsH265
	tsAAC
	tsOpus
	tsMPEGAudio // only its frames tell MP3 from MP2
	tsDolby     // AC-3 or E-AC-3
)

// tsEntry is what a program map says about an elementary stream.
type tsEntry struct {
	pid      uint16
	codec    tsCodec // 0 = it is no video or audio that is carried
	data     tsData  // 0 = it has no events
	channels int     // of Opus
	language string  // of ISO 639-2
	name     string  // of what is left out
	media    bool    // that is video or audio
	video    bool    // it is video, by its stream type
}

func (e tsEntry) refusal() error { return fmt.Errorf("PID %d: unsupported codec %s", e.pid, e.name) }

// refusals says why video and audio is left out.
func refusals(entries []tsEntry) (all []error) {
	for _, e := range entries {
		if e.media {
			all = append(all, e.refusal())
		}
	}
	return all
}

// tsProgram is a program of the PAT.
type tsProgram struct {
	number  int
	pid     uint16 // of its map
	maps    int    // how often that has come
	entries []tsEntry
}

// maxPrograms bounds the programs of a transport stream.
const maxPrograms = 256

// section collects the tables in the packets of a PID (ISO/IEC 13818-1, section 2.4.4).
type section []byte

// add returns the sections that are complete.
func (s *section) add(start bool, payload []byte) (tables [][]byte) {
	if start {
		f := cmaf.Fields{Rest: payload}
		tables = s.add(false, f.Take(int(f.Uint(1)))) // the pointer field: the end of the one before
		*s = append(section{}, f.Rest...)
	} else if *s != nil {
		*s = append(*s, payload...)
	}
	for b := *s; len(b) >= 3; b = *s {
		size := 3 + int(b[1]&0xF)<<8 + int(b[2])
		if len(b) < size && b[0] != 0xFF {
			break
		}
		if *s = nil; b[0] == 0xFF { // stuffing
			break
		}
		tables = append(tables, b[:size])
		if start {
			*s = b[size:]
		}
	}
	return tables
}

// tables takes a packet of the PAT or of program maps.
func (r *tsReader) tables(pid uint16, start bool, payload []byte) error {
	if r.sections[pid] == nil {
		if r.sections == nil || len(r.sections) > maxPrograms {
			r.sections = make(map[uint16]*section)
		}
		r.sections[pid] = new(section)
	}
	for _, table := range r.sections[pid].add(start, payload) {
		if len(table) < 12 || scte35.Checksum(table) != 0 || table[5]&1 == 0 { // damaged, or not valid yet
			continue
		}
		table = table[:len(table)-4]
		if pid == 0 {
			r.association(table)
		} else if err := r.programMap(table); err != nil {
			return err
		}
	}
	return nil
}

// association takes a section of the PAT.
func (r *tsReader) association(table []byte) {
	if len(table) < 8 || table[0] != 0 {
		return
	}
	before := r.programs
	if alone := table[7] == 0; alone || table[5] != r.version {
		r.programs, r.version = nil, table[5]
	}
	for f := (cmaf.Fields{Rest: table[8:]}); len(f.Rest) >= 4 && len(r.programs) < maxPrograms; {
		p := &tsProgram{number: int(f.Uint(2))}
		same := func(other *tsProgram) bool { return other.number == p.number }
		if i := slices.IndexFunc(before, same); i >= 0 {
			p = before[i]
		} else if r.chosen != nil && same(r.chosen) {
			p = r.chosen
		}
		p.pid = uint16(f.Uint(2) & 0x1FFF)
		if p.number != 0 && !slices.ContainsFunc(r.programs, same) { // 0 is the network's table
			r.programs = append(r.programs, p)
		}
	}
}

// programMap takes a PMT.
func (r *tsReader) programMap(table []byte) error {
	if len(table) < 12 || table[0] != 2 {
		return nil
	}
	i := slices.IndexFunc(r.programs, func(p *tsProgram) bool { return p.number == int(table[3])<<8|int(table[4]) })
	if i < 0 {
		return nil
	}
	p := r.programs[i]
	if p.entries = parseProgramMap(table); len(p.entries) > 0 {
		p.maps++
	}
	switch {
	case p == r.chosen:
		return r.carry(p.entries)
	case !slices.Contains(r.programs, r.chosen):
		return r.choose(false)
	}
	return nil
}

// choose takes the program that was asked for, or the first that can be played. It waits for the maps of those before it, until
// one has come three times or it is the last chance: recordings of one program often keep the PAT of all.
func (r *tsReader) choose(last bool) error {
	last = last || slices.ContainsFunc(r.programs, func(p *tsProgram) bool { return p.maps >= 3 })
	var best *tsProgram
	var numbers []int
	var all []tsEntry
	for _, p := range r.programs {
		numbers = append(numbers, p.number)
		if r.want != 0 && p.number != r.want {
			continue
		}
		if p.maps == 0 && !last {
			return nil
		}
		all = append(all, p.entries...)
		if slices.ContainsFunc(p.entries, func(e tsEntry) bool { return e.codec != 0 && e.codec != tsMPEGAudio && e.codec != tsDolby }) {
			best = p
			break
		}
		if best == nil && slices.ContainsFunc(p.entries, func(e tsEntry) bool { return e.codec != 0 }) { // mostly the audio of video that is not carried
			best = p
		}
	}
	switch {
	case len(numbers) == 0:
		return fmt.Errorf("%w: it has no table of programs", ErrFormat)
	case r.want != 0 && !slices.Contains(numbers, r.want) && last:
		return fmt.Errorf("%w %d, only %v", ErrProgram, r.want, numbers)
	case best == nil && len(all) > 0:
		return nothingToPlay(refusals(all))
	case best == nil && r.want != 0 && !r.over:
		return nil
	case best == nil:
		return errors.New("no program map lists a stream")
	}
	for _, p := range r.programs {
		if p != best && r.want == 0 {
			warn(r.to, WarnTrack, `choose another by its number, with "moqmesh publish --program"`, "program %d is left out for program %d", p.number, best.number)
		}
	}
	r.chosen = best
	if err := r.carry(best.entries); err != nil {
		return err
	}
	early := r.early
	r.early = nil
	for p := range slices.Chunk(early, tsPacket) {
		if err := r.packet(p); err != nil {
			return err
		}
	}
	return nil
}

// tsCodecs are the stream types that are carried. Opus is private data with a descriptor, and so is AC-3 in DVB.
var tsCodecs = map[byte]tsCodec{
	0x03: tsMPEGAudio, 0x04: tsMPEGAudio, 0x0F: tsAAC, 0x1B: tsH264, 0x24: tsH265, 0x81: tsDolby, 0x84: tsDolby, 0x87: tsDolby,
}

// tsVideoTypes are the stream types of video that is left out.
var tsVideoTypes = []byte{0x01, 0x02, 0x10, 0x20, 0x21, 0x32, 0x33, 0x42, 0xD1, 0xDB, 0xEA}

// The names of video and audio that is left out: by stream type, by the tag of a descriptor of DVB (ETSI EN 300 468, table 12) and
// its extension, and by a registration descriptor.
var (
	tsTypeNames = map[byte]string{
		0x01: "MPEG-1 video", 0x02: "MPEG-2 video", 0x10: "MPEG-4 video", 0x11: "AAC in LATM", 0x1C: "AAC without ADTS", 0x20: "H.264 MVC",
		0x21: "JPEG 2000", 0x2D: "MPEG-H audio", 0x2E: "MPEG-H audio", 0x32: "JPEG XS", 0x33: "H.266", 0x42: "AVS", 0x80: "LPCM", 0x82: "DTS",
		0x83: "TrueHD", 0x85: "DTS", 0x88: "DTS", 0x8A: "DTS", 0xCF: "encrypted AAC", 0xD1: "Dirac", 0xDB: "encrypted H.264", 0xEA: "VC-1",
	}
	tsDescriptorNames = map[string]string{
		"\x7B": "DTS", "\x7C": "AAC as private data", "\x7F\x0E": "DTS", "\x7F\x15": "AC-4", "\x7F\x21": "DTS",
		"\x05AC-4": "AC-4", "\x05DTS1": "DTS", "\x05DTS2": "DTS", "\x05DTS3": "DTS", "\x05BSSD": "SMPTE 302M",
		"\x05AV01": "AV1 in MPEG-TS", "\x05VC-1": "VC-1",
	}
	tsDataNames = map[string]string{"\x56": "teletext", "\x59": "subtitles", "\x05KLVA": "KLV data", "\x05ID3 ": "ID3 tags", "\x26": "metadata"}
)

func parseProgramMap(table []byte) (entries []tsEntry) {
	f := cmaf.Fields{Rest: table}
	f.Take(10)
	program := f.Take(int(f.Uint(2) & 0xFFF))
	for len(f.Rest) >= 5 {
		kind, pid := byte(f.Uint(1)), uint16(f.Uint(2)&0x1FFF)
		descriptors := f.Take(int(f.Uint(2) & 0xFFF))
		e := describeStream(kind, descriptors)
		if e.codec == 0 && !e.media {
			e.data = describeData(kind, program, descriptors)
		}
		e.language = streamLanguage(descriptors)
		if e.pid = pid; !slices.ContainsFunc(entries, func(e tsEntry) bool { return e.pid == pid }) {
			entries = append(entries, e)
		}
	}
	return entries
}

// describeData returns which events a stream has, by its type, the descriptors of its program, and its own.
func describeData(kind byte, program, descriptors []byte) tsData {
	const private, metadata, splices = 0x06, 0x15, 0x86
	const registration, metadataDescriptor, cueIdentifier = 0x05, 0x26, 0x8A
	tags := hasDescriptor(descriptors, registration, "ID3 ") || hasDescriptor(descriptors, metadataDescriptor, "ID3 ")
	cues := hasDescriptor(descriptors, registration, "CUEI") || hasDescriptor(descriptors, cueIdentifier, "")
	switch {
	case kind == splices && !hasDescriptor(program, registration, "HDMV"): // on a Blu-ray Disc it is DTS-HD
		return tsCues
	case (kind == private || kind == metadata) && tags:
		return tsTags
	case kind == private && (cues || len(descriptors) == 0 && hasDescriptor(program, registration, "CUEI")):
		return tsCues
	case kind == private && len(descriptors) == 0:
		return tsPrivate
	}
	return 0
}

// hasDescriptor reports whether a descriptor with a tag contains some text.
func hasDescriptor(descriptors []byte, tag byte, text string) bool {
	for f := (cmaf.Fields{Rest: descriptors}); len(f.Rest) > 0; {
		if found, d := byte(f.Uint(1)), f.Take(int(f.Uint(1))); found == tag && strings.Contains(string(d), text) {
			return true
		}
	}
	return false
}

// streamLanguage reads an ISO_639_language_descriptor (section 2.6.18).
func streamLanguage(descriptors []byte) string {
	const iso639 = 0x0A
	for f := (cmaf.Fields{Rest: descriptors}); len(f.Rest) > 0; {
		if tag, d := f.Uint(1), f.Take(int(f.Uint(1))); tag == iso639 && len(d) >= 3 {
			return string(d[:3])
		}
	}
	return ""
}

// describeStream reads the type and the descriptors of a stream.
func describeStream(kind byte, descriptors []byte) tsEntry {
	const private, registration, extension = 0x06, 0x05, 0x7F
	if codec := tsCodecs[kind]; codec != 0 {
		return tsEntry{codec: codec}
	}
	if name := tsTypeNames[kind]; name != "" {
		return tsEntry{name: name, media: true, video: slices.Contains(tsVideoTypes, kind)}
	}
	e := tsEntry{name: fmt.Sprintf("data of stream type %#02x", kind)}
	for f := (cmaf.Fields{Rest: descriptors}); len(f.Rest) > 0; {
		tag, d := byte(f.Uint(1)), f.Take(int(f.Uint(1)))
		key := string(append([]byte{tag}, d[:min(len(d), map[byte]int{registration: 4, extension: 1}[tag])]...))
		switch {
		case key == "\x05Opus" && kind == private:
			e = tsEntry{codec: tsOpus, channels: 2}
		case key == "\x6A", key == "\x7A", key == "\x05AC-3", key == "\x05EAC3":
			return tsEntry{codec: tsDolby}
		case key == "\x05HEVC":
			e = tsEntry{codec: tsH265}
		case key == "\x7F\x80" && e.codec == tsOpus && len(d) >= 2:
			if e.channels = int(d[1]); e.channels < 1 || e.channels > 8 {
				return tsEntry{name: "Opus with channels in an order of its own", media: true}
			}
		case tsDescriptorNames[key] != "":
			return tsEntry{name: tsDescriptorNames[key], media: true}
		case tsDataNames[key] != "":
			return tsEntry{name: tsDataNames[key]}
		}
	}
	return e
}
