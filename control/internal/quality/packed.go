package quality

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// A row holds its series as a JSON array of [packedSeries]. Their samples are packed into a sixth of the room that JSON takes,
// and are read twenty times as fast, which a week of a stream needs.
//
// A sample is a run of varints: the time since the end of the one before, its length, a mask, and a value for each bit of the
// mask. A reader skips the values of bits that it does not know, so a new field goes to the end of its list below.
type packedSeries struct {
	evidence.Series          // without samples and subject
	Packed          []byte   `json:"packed,omitempty"`
	Words           []string `json:"words,omitempty"` // a sample names one by its position, from 1
}

// The first bit of each kind of field in a sample's mask.
const (
	figureBits     = 0
	shareBits      = 32
	wordBits       = 40
	transcodedBit  = 48
	maskBits       = 64
	shareDivisions = 1000 // a share is stored in thousandths
)

func figuresOf(s *evidence.Sample) [16]*int64 {
	return [...]*int64{
		&s.Bytes, &s.Frames, &s.Packets, &s.LostPackets, &s.RTTMs, &s.MinRTTMs, &s.StalledMs, &s.DroppedGroups, &s.WaitedMs, &s.PausedMs,
		&s.Stalls, &s.BufferedStallMs, &s.DroppedFrames, &s.Bitrate, &s.Throughput, &s.LatencyMs,
	}
}

func sharesOf(s *evidence.Sample) [2]*float64 { return [...]*float64{&s.Busy, &s.Congested} }

func wordsOf(s *evidence.Sample) [3]*string { return [...]*string{&s.Upstream, &s.Switch, &s.Error} }

// pack returns the text of a row; "" = it has no series.
func pack(all []evidence.Series) (string, error) {
	if len(all) == 0 {
		return "", nil
	}
	packed := make([]packedSeries, len(all))
	for i, s := range all {
		p, end := &packed[i], int64(0)
		for _, sample := range s.Samples {
			p.append(end, sample)
			end = sample.To
		}
		s.Samples, s.Subject = nil, ""
		p.Series = s
	}
	text, err := json.Marshal(packed)
	return string(text), err
}

// append packs a sample that follows one that ended at a time.
func (p *packedSeries) append(end int64, s evidence.Sample) {
	var values [maskBits]uint64
	for i, figure := range figuresOf(&s) {
		values[figureBits+i] = uint64(*figure)
	}
	for i, share := range sharesOf(&s) {
		values[shareBits+i] = uint64(math.Round(*share * shareDivisions))
	}
	for i, word := range wordsOf(&s) {
		values[wordBits+i] = p.position(*word)
	}
	if s.Transcoded {
		values[transcodedBit] = 1
	}
	var mask uint64
	for bit, value := range values {
		if value != 0 {
			mask |= 1 << bit
		}
	}
	for _, value := range [...]uint64{uint64(s.From - end), uint64(s.LengthMs()), mask} {
		p.Packed = binary.AppendUvarint(p.Packed, value)
	}
	for _, value := range values {
		if value != 0 {
			p.Packed = binary.AppendUvarint(p.Packed, value)
		}
	}
}

// position returns the number of a word, which it adds if it is new; 0 stands for "".
func (p *packedSeries) position(word string) uint64 {
	if word != "" && !slices.Contains(p.Words, word) {
		p.Words = append(p.Words, word)
	}
	return uint64(slices.Index(p.Words, word) + 1)
}

var errDamaged = errors.New("damaged samples")

// unpack undoes [pack]. subject is that of the row's viewer, or "".
func unpack(text, subject string) ([]evidence.Series, error) {
	if text == "" {
		return nil, nil
	}
	var packed []packedSeries
	if err := json.Unmarshal([]byte(text), &packed); err != nil {
		return nil, fmt.Errorf("read evidence: %w", err)
	}
	all := make([]evidence.Series, len(packed))
	for i, p := range packed {
		samples, err := p.samples()
		if err != nil {
			return nil, fmt.Errorf("read evidence: %w", err)
		}
		all[i] = p.Series
		all[i].Samples, all[i].Subject = samples, subject
	}
	return all, nil
}

func (p packedSeries) samples() (all []evidence.Sample, err error) {
	rest := p.Packed
	next := func() uint64 {
		value, n := binary.Uvarint(rest)
		if n <= 0 {
			rest, err = nil, errDamaged
			return 0
		}
		rest = rest[n:]
		return value
	}
	for end := int64(0); len(rest) > 0; {
		var s evidence.Sample
		s.From = end + int64(next())
		s.To = s.From + int64(next())
		var values [maskBits]uint64
		for mask := next(); mask != 0; mask &= mask - 1 {
			values[bits.TrailingZeros64(mask)] = next()
		}
		if !p.fill(&s, &values) {
			return nil, errDamaged
		}
		all, end = append(all, s), s.To
	}
	return all, err
}

// fill sets the fields of a sample, and reports whether all its words exist.
func (p packedSeries) fill(s *evidence.Sample, values *[maskBits]uint64) bool {
	for i, figure := range figuresOf(s) {
		*figure = int64(values[figureBits+i])
	}
	for i, share := range sharesOf(s) {
		*share = float64(values[shareBits+i]) / shareDivisions
	}
	for i, word := range wordsOf(s) {
		position := values[wordBits+i]
		if position > uint64(len(p.Words)) {
			return false
		}
		if position > 0 {
			*word = p.Words[position-1]
		}
	}
	s.Transcoded = values[transcodedBit] != 0
	return true
}
