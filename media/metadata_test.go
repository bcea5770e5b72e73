package media

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

// TestMetadata: language, pixel aspect and colour reach the init segment and both catalogs.
func TestMetadata(t *testing.T) {
	const (
		hdr       = " -an -frames:v 1 -pix_fmt yuv420p10le -color_trc smpte2084 -color_primaries bt2020 -colorspace bt2020nc "
		languages = " -map 1 -map 1 -c:a aac -t 0.1 -metadata:s:a:0 language=eng -metadata:s:a:1 language=ger "
		pq        = `"colorSpace":{"primaries":"bt2020","transfer":"pq","matrix":"bt2020-ncl","fullRange":false}`
		colr      = "colrnclx\x00\x09\x00\x10\x00\x09\x00"
	)
	dir := ffmpeg(t, inputs+x264+"-an -vf setsar=3/2 wide.ts"+x264+"-an -vf setsar=3/2 -bsf:v h264_metadata=sample_aspect_ratio=1 wide.mp4"+
		languages+"two.ts"+languages+"two.mp4"+hdr+"-c:v libx265 -x265-params log-level=error h265.ts"+
		hdr+"-c:v libvpx-vp9 vp9.mp4"+hdr+"-c:v libaom-av1 -cpu-used 8 av1.mp4")
	type want struct{ init, hang, msf string } // the init segment is the last track's
	wide := want{"pasp\x00\x00\x00\x03\x00\x00\x00\x02", `"displayAspectWidth":96,"displayAspectHeight":48`, `"displayWidth":96`}
	two := want{"\x10\xB5\x00\x00", `"language":"de"`, `"lang":"en"`} // "deu"
	for name, want := range map[string]want{
		"wide.ts": wide, "wide.mp4": wide, "two.ts": two, "two.mp4": two, "h265.ts": {colr, pq, pq},
		"vp9.mp4": {colr, pq, `.10.01.09.16.09.00"`}, "av1.mp4": {colr, pq, `M.10.0.110.09.16.09.0"`},
	} {
		b, tracks := newBench(t), collect(t, load(t, dir, name)).tracks
		b.check(b.w.Tracks(b.now, tracks))
		b.check(b.w.Close())
		init, hang, msf := string(tracks[len(tracks)-1].Init), string(catalog(t, b.b)), string(msfCatalog(b.w.tracks[:1], false, "", ""))
		if !strings.Contains(init, want.init) || !strings.Contains(hang, want.hang) || !strings.Contains(msf, want.msf) {
			t.Errorf("%s: want %q in\n%q\n%s\n%s", name, want, init, hang, msf)
		}
	}
}

// TestChangedParameterSets: only another size starts a new track, and ffmpeg decodes all frames with the first init segment.
func TestChangedParameterSets(t *testing.T) {
	dir := ffmpeg(t, inputs+x264+"-an -crf 34 a.ts"+x264+"-an -crf 20 -refs 1 -output_ts_offset 2 b.ts"+x264+"-an -s 32x32 -output_ts_offset 4 c.ts")
	b := newBench(t)
	var names []string
	var ts, mp4 []byte
	for i, name := range []string{"a.ts", "b.ts", "c.ts"} { // as from an encoder that reconnects
		c := collect(t, load(t, dir, name))
		b.check(b.w.Tracks(b.now, c.tracks))
		if names = append(names, b.w.tracks[0].name); i == 0 {
			mp4 = bytes.Clone(c.tracks[0].Init)
		}
		for _, s := range c.samples[c.tracks[0]] {
			mp4 = append(mp4, marshalFragment(1, 1, []Sample{s})...)
		}
		ts = append(ts, load(t, dir, name)...)
	}
	if inTS, inMP4 := collect(t, ts).lists, collect(t, mp4).lists; names[0] != names[1] || names[1] == names[2] || inTS != 2 || inMP4 != 2 {
		t.Errorf("tracks %v, %d in one TS and %d in one MP4, want two each", names, inTS, inMP4)
	}
	save(t, dir, "all.ts", ts)
	save(t, dir, "all.mp4", mp4)
	if got, want := decode(t, dir+"/all.mp4"), decode(t, dir+"/all.ts"); len(got.pictures) != 30 || !slices.Equal(got.pictures, want.pictures) || got.errors != "" {
		t.Errorf("decoded %v, want %v", got, want)
	}
}
