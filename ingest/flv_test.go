package ingest

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/rtmpchunk"
	"github.com/moqmesh/moqmesh/media"
)

// received is what comes of the messages of an encoder that ends cleanly.
func received(t *testing.T, messages ...[]byte) *warnedList {
	t.Helper()
	c, err := acceptRTMP(bytes.NewReader(slices.Concat(handshake, prelude("cam"), slices.Concat(messages...), command("deleteStream", nil, 1.0))), io.Discard)
	got := new(warnedList)
	if err == nil {
		err = c.receive(got, func() {})
	}
	if !errors.Is(err, errFinished) {
		t.Fatalf("ended with %v", err)
	}
	return got
}

// TestRTMPFormsOfVideo: however a picture is wrapped, the same sample comes out.
func TestRTMPFormsOfVideo(t *testing.T) {
	sets := word(len(testSPS)) + testSPS + word(len(testPPS)) + testPPS
	unit := strings.Repeat("\x65", 200)
	picture, large := idr(200), idr(2*rtmpchunk.MaxCommand)
	sized := func(n byte) string { return videoConfig[:9] + string([]byte{0xFB + n}) + videoConfig[10:] }
	const nanos, shift = "\x02\x00\x01\xf4", "\x00\x00\x00" // a ModEx with 500 ns; no composition time
	inMany := func(track, body string) string { return track + word(len(body))[1:] + body }
	for name, tc := range map[string]struct {
		config, frame string
		want          []string
	}{
		"lengths of 1 byte":  {sized(1), videoFrame + "\xc8" + unit, []string{picture}},
		"lengths of 2 bytes": {sized(2), videoFrame + "\x00\xc8" + unit, []string{picture}},
		"lengths of 3 bytes": {"\x90avc1" + sized(3)[5:], "\x93avc1\x00\x00\xc8" + unit, []string{picture}},
		"parameters in band": {videoConfig[:5], videoFrame + "\x00\x00\x01" + testSPS + "\x00\x00\x01" + testPPS + "\x00\x00\x01" + unit, []string{picture}},
		"ModEx":              {"\x97" + nanos + "\x00avc1" + avcC, "\x97" + nanos + "\x01avc1" + shift + large, []string{large}},
		"two ModEx, one long and unknown": {
			videoConfig, "\x97\xff\x01\x2b" + strings.Repeat("x", 300) + "\x57" + nanos + "\x03avc1" + picture, []string{picture},
		},
		"ModEx and a track": {secondConfig, "\x97" + nanos + "\x06" + secondFrame[1:] + picture, []string{picture}},
		"many tracks": {
			"\x96\x10avc1" + inMany("\x00", avcC) + inMany("\x01", avcC),
			"\x96\x11avc1" + inMany("\x00", shift+picture) + inMany("\x01", shift+large), []string{picture, large},
		},
		"many codecs": {"\x96\x20" + inMany("avc1\x07", avcC), "\x96\x23" + inMany("avc1\x07", picture), []string{picture}},
	} {
		got := received(t, video(0, tc.config), video(40, tc.frame))
		if !slices.EqualFunc(got.all, tc.want, func(s media.Sample, want string) bool { return string(s.Payload) == sets+want && s.PTS == 3600 }) || len(got.List()) > 0 {
			t.Errorf("%s: %d pictures, want %d unchanged; warnings %v", name, len(got.all), len(tc.want), got.List())
		}
	}
}

// TestRTMPCompositionTime: it has a sign.
func TestRTMPCompositionTime(t *testing.T) {
	got := received(t, video(0, videoConfig), video(40, "\x17\x01\x00\x00\x28"+idr(9)), video(80, "\x91avc1\xff\xff\xec"+idr(9)))
	if len(got.all) != 2 || got.all[0].PTS != 80*90 || got.all[1].PTS != 60*90 || got.all[1].DTS != 80*90 {
		t.Errorf("got %+v", got.all)
	}
}

// TestRTMPFormsOfAudio: the configuration is carried as it came.
func TestRTMPFormsOfAudio(t *testing.T) {
	const (
		// 5.1 in six streams that are not coupled, which is not the table that libopus chooses.
		surroundOpus = "OpusHead\x01\x06\x38\x01\x80\xbb\x00\x00\x00\x00\x01\x06\x00\x00\x01\x02\x03\x04\x05"
		// 5.1(side) from ffmpeg, with a program_config_element.
		surroundAAC = "\x11\x80\x04\xc8\x41\x00\x01\x08\x80\x0dLavc59.37.100\x56\xe5\x00"
	)
	mp3 := "\xff\xfb\x94\x00" + strings.Repeat("\x00", 380)
	for name, tc := range map[string]struct{ config, header, packet, description string }{
		"Opus 5.1":               {"\x90Opus" + surroundOpus, "\x91Opus", "\xfc\xff", surroundOpus},
		"Opus without OpusHead":  {"\x90Opus", "\x91Opus", "\xfc\xff", ""},
		"AAC 5.1(side)":          {"\xaf\x00" + surroundAAC, "\xaf\x01", "\x21", surroundAAC},
		"AAC in ModEx":           {"\x97\x00x\x00mp4a\x11\x90", "\x97\x00x\x01mp4a", "\x21", "\x11\x90"},
		"AAC in a track":         {"\x95\x00mp4a\x01\x11\x90", "\x95\x01mp4a\x01", "\x21", "\x11\x90"},
		"MP3":                    {"", "\x2f", mp3, ""},
		"MP3 over enhanced RTMP": {"\x90.mp3", "\x91.mp3", mp3, ""},
	} {
		var config []byte
		if tc.config != "" {
			config = audio(0, tc.config)
		}
		got := received(t, config, audio(0, tc.header+tc.packet))
		if len(got.all) != 1 || string(got.all[0].Payload) != tc.packet || string(got.track.Description) != tc.description || len(got.List()) > 0 {
			t.Errorf("%s: %d packets of %+v; warnings %v", name, len(got.all), got.track, got.List())
		}
	}
}
