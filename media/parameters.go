package media

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
)

// The kinds of parameter sets. Each refers to one of the kind before; H.264 has no VPS.
const kindVPS, kindSPS, kindPPS = 0, 1, 2

// parameterSet is a VPS, SPS or PPS.
type parameterSet struct {
	kind       int
	id, parent byte
	unit       []byte
}

// parameterSets keeps the newest set of each kind and id, as a decoder does (H.264, section 7.4.1.2.1; H.265, section 7.4.2.4.2).
type parameterSets struct {
	hevc   bool
	all    []parameterSet
	active byte // the id of the PPS that the last key frame uses
}

// kind says whether a unit is a parameter set, and which.
func (p *parameterSets) kind(unit []byte) (int, bool) {
	if p.hevc {
		kind := int(unit[0]>>1&0x3F) - int(h265.NALUType_VPS_NUT)
		return kind, kind >= kindVPS && kind <= kindPPS
	}
	kind := int(unit[0]&0x1F) - int(h264.NALUTypeSPS) + kindSPS
	return kind, kind == kindSPS || kind == kindPPS
}

// body starts to read the first fields of a unit.
func (p *parameterSets) body(unit []byte) bitFields {
	f := bitFields{b: h264.EmulationPreventionRemove(unit[:min(len(unit), 32)])}
	if f.skip(8); p.hevc {
		f.skip(8)
	}
	return f
}

func (p *parameterSets) parse(unit []byte) (parameterSet, error) {
	s, f := parameterSet{unit: bytes.Clone(unit)}, p.body(unit)
	switch s.kind, _ = p.kind(unit); {
	case s.kind == kindVPS:
		s.id = byte(f.uint(4))
	case s.kind == kindPPS:
		s.id, s.parent = byte(f.golomb()), byte(f.golomb())
	case p.hevc:
		var sps h265.SPS
		if err := sps.Unmarshal(unit); err != nil {
			return s, fmt.Errorf("H.265 parameters: %w", err)
		}
		s.id, s.parent = sps.ID, sps.VPSID
	default:
		f.skip(24) // profile and level
		s.id = byte(f.golomb())
	}
	return s, nil
}

func (p *parameterSets) find(kind int, id byte) *parameterSet {
	for i, s := range p.all {
		if s.kind == kind && s.id == id {
			return &p.all[i]
		}
	}
	return nil
}

// keep takes the parameter sets among units that came together, and reports whether any is new.
func (p *parameterSets) keep(units [][]byte) (changed bool, err error) {
	var sets []parameterSet
	for _, u := range units {
		if _, ok := p.kind(u); !ok || p.hevc && !baseLayer(u) {
			continue
		}
		s, err := p.parse(u)
		if err != nil {
			return false, err
		}
		sets = append(sets, s)
	}
	if sizeOfSets(sets) > maxParameters {
		return false, errParameters
	}
	if sizeOfSets(p.all) > maxParameters && len(sets) > 0 { // an encoder that counts through all ids
		p.all = nil
	}
	hasPPS := slices.ContainsFunc(sets, func(s parameterSet) bool { return s.kind == kindPPS })
	slices.SortStableFunc(sets, func(a, b parameterSet) int { return a.kind - b.kind })
	for _, s := range sets {
		switch old := p.find(s.kind, s.id); {
		case old == nil:
			p.all, changed = append(p.all, s), true
		case !bytes.Equal(old.unit, s.unit):
			if *old, changed = s, true; s.kind == kindSPS && hasPPS { // those of the old SPS may not parse with this one
				p.all = slices.DeleteFunc(p.all, func(o parameterSet) bool { return o.kind == kindPPS && o.parent == s.id })
			}
		}
	}
	return changed, nil
}

func sizeOfSets(all []parameterSet) (size int) {
	for _, s := range all {
		size += len(s.unit)
	}
	return size
}

// activate notes which PPS the slice of a key frame uses (H.264, section 7.3.3; H.265, section 7.3.6.1).
func (p *parameterSets) activate(slice []byte) {
	f := p.body(slice)
	if p.hevc {
		f.skip(2)
	} else {
		f, _ = sliceHeader(slice)
	}
	p.active = byte(f.golomb())
}

// inUse returns the active VPS and SPS with every PPS that refers to them, and the codec that they describe; nil = one is missing.
func (p *parameterSets) inUse() (units [][]byte, codec codecs.Codec) {
	pps := p.find(kindPPS, p.active)
	if pps == nil {
		i := slices.IndexFunc(p.all, func(s parameterSet) bool { return s.kind == kindPPS })
		if i < 0 {
			return nil, nil
		}
		pps = &p.all[i]
	}
	sps := p.find(kindSPS, pps.parent)
	if sps == nil {
		return nil, nil
	}
	units, codec = [][]byte{sps.unit}, &codecs.H264{SPS: sps.unit, PPS: pps.unit}
	if p.hevc {
		vps := p.find(kindVPS, sps.parent)
		if vps == nil {
			return nil, nil
		}
		units, codec = [][]byte{vps.unit, sps.unit}, &codecs.H265{VPS: vps.unit, SPS: sps.unit, PPS: pps.unit}
	}
	for _, s := range p.all {
		if s.kind == kindPPS && s.parent == sps.id {
			units = append(units, s.unit)
		}
	}
	return units, codec
}
