package media

import (
	"encoding/binary"
	"errors"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/ac3"
)

// dolbyFrame is what the header of a syncframe of AC-3 or E-AC-3 says (ETSI TS 102 366, sections 4.3 and E.1.2).
type dolbyFrame struct {
	size          int // in bytes; 0 = there is no header
	rate, samples int
	// additional is set for a substream of E-AC-3 that has further channels or another programme.
	additional bool

	fscod, bsid, bsmod, acmod, lfeon int
	bitRateCode                      int // of AC-3
}

const (
	// lastAC3 and lastEAC3 are the highest values of bsid.
	lastAC3, lastEAC3 = 8, 16
	// dolbyBlock is the number of samples in a block. A frame of AC-3 has six.
	dolbyBlock = 256
)

var (
	dolbyRates    = [4]int{48_000, 44_100, 32_000}
	dolbyChannels = [8]int{2, 1, 2, 3, 3, 4, 4, 5} // by acmod, without the LFE channel

	errSubstream = errors.New("a substream of E-AC-3 is left out: only the first, with up to 5.1 channels, is carried")
)

func parseDolbyFrame(b []byte) dolbyFrame {
	const syncWord, bsidAt, firstEAC3 = 0x0B77, 5, 11
	if len(b) < audioHeader || binary.BigEndian.Uint16(b) != syncWord {
		return dolbyFrame{}
	}
	switch bsid := b[bsidAt] >> 3; {
	case bsid <= lastAC3:
		return parseAC3Frame(b)
	case bsid >= firstEAC3 && bsid <= lastEAC3:
		return parseEAC3Frame(b)
	}
	return dolbyFrame{}
}

func parseAC3Frame(b []byte) dolbyFrame {
	const syncInfoSize = 5
	var info ac3.SyncInfo
	var bsi ac3.BSI
	if info.Unmarshal(b) != nil || bsi.Unmarshal(b[syncInfoSize:]) != nil {
		return dolbyFrame{}
	}
	d := dolbyFrame{
		size: info.FrameSize(), rate: info.SampleRate(), samples: 6 * dolbyBlock,
		fscod: int(info.Fscod), bsid: int(bsi.Bsid), bsmod: int(bsi.Bsmod), acmod: int(bsi.Acmod), bitRateCode: int(info.Frmsizecod >> 1),
	}
	if bsi.LfeOn {
		d.lfeon = 1
	}
	return d
}

func parseEAC3Frame(b []byte) dolbyFrame {
	const dependent, reducedRate = 1, 3
	f := bitFields{b: b[2:]}
	streamType, substream, words := f.uint(2), f.uint(3), f.uint(11)+1
	d := dolbyFrame{size: 2 * words, additional: streamType == dependent || substream != 0, fscod: f.uint(2)}
	if code := f.uint(2); d.fscod == reducedRate {
		d.rate, d.samples = dolbyRates[code]/2, 6*dolbyBlock
	} else {
		d.rate, d.samples = dolbyRates[d.fscod], [4]int{1, 2, 3, 6}[code]*dolbyBlock
	}
	d.acmod, d.lfeon, d.bsid = f.uint(3), f.uint(1), f.uint(5)
	if d.rate == 0 || d.size < audioHeader {
		return dolbyFrame{}
	}
	return d
}

func (d dolbyFrame) length() int { return d.size }

// format has the boxes of sections F.4 and F.6.
func (d dolbyFrame) format() (audioFormat, error) {
	switch {
	case d.size == 0:
		return audioFormat{}, errors.New("invalid frame of AC-3")
	case d.additional:
		return audioFormat{}, errSubstream
	}
	a := audioFormat{rate: d.rate, channels: dolbyChannels[d.acmod] + d.lfeon}
	a.samples = func(frame []byte) int64 { return int64(parseDolbyFrame(frame).samples) }
	if d.bsid <= lastAC3 {
		packed := d.fscod<<22 | d.bsid<<17 | d.bsmod<<14 | d.acmod<<11 | d.lfeon<<10 | d.bitRateCode<<5
		a.codec, a.entry, a.config = "ac-3", "ac-3", box("dac3", binary.BigEndian.AppendUint32(nil, uint32(packed))[1:])
		return a, nil
	}
	kbps := min(8*d.size*d.rate/d.samples/1000, 1<<13-1)
	packed := uint64(kbps)<<27 | uint64(d.fscod<<22|d.bsid<<17|d.acmod<<9|d.lfeon<<8)
	a.codec, a.entry, a.config = "ec-3", "ec-3", box("dec3", binary.BigEndian.AppendUint64(nil, packed)[3:])
	return a, nil
}
