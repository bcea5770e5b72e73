package media

import "github.com/moqmesh/moqmesh/internal/media/cmaf"

// setEntry gives the track its sample description, and with that an init segment.
func (t *Track) setEntry(entry []byte) {
	t.header = cmaf.Published.NewTrack(t.Video, t.Timescale, entry)
	t.writeInit()
}

// setVideoEntry describes pictures of the track's size, with the box that configures their decoder.
func (t *Track) setVideoEntry(format, configName string, config []byte) {
	const nominalBitrate = 1_000_000 // the catalog has the real one
	boxes := append(box(configName, config), cmaf.BitrateBox(nominalBitrate)...)
	t.setEntry(cmaf.VideoEntry(format, uint16(t.Width), uint16(t.Height), boxes))
}

// setBox replaces or adds a box in the sample entry of a video track.
func (t *Track) setBox(name string, content []byte) {
	t.header.SetVideoBox(name, content)
	t.writeInit()
}

// writeInit encodes the header after it has changed.
func (t *Track) writeInit() { t.Init = cmaf.Published.Segment(t.header) }

// orient gives a track of pictures the rotation and reflection of a tkhd's matrix (ISO/IEC 14496-12, section 6.2.2).
func (t *Track) orient(tkhd []byte) {
	m := cmaf.PlacementOf(tkhd).Matrix
	a, b, c, d := float64(int32(m[0])), float64(int32(m[1])), float64(int32(m[3])), float64(int32(m[4]))
	t.Flip = a*d < b*c
	if t.Flip {
		a = -a
	}
	switch {
	case a*a < b*b && b > 0:
		t.Rotation = 90
	case a*a < b*b:
		t.Rotation = 270
	case a < 0:
		t.Rotation = 180
	}
	if t.Rotation != 0 || t.Flip {
		t.header.Placement.Matrix = m
		t.writeInit()
	}
}
