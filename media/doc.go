// Package media carries pictures and sound in the tracks of a broadcast, so that browsers play them: as CMAF, with one
// picture a fragment, described by the catalogs of both formats that players read (hang and MSF).
//
// A source ([Read] for files and streams of ffmpeg) hands samples to a [Sink]. [Writer] is the one that publishes them.
// It also publishes timed events and messages beside them: see [Writer.Event] and [Writer.Message].
// [Recorder] goes the other way and makes an MP4 of a broadcast. Nothing here knows a clock: the caller passes the time in.
//
// The library mediacommon parses codec parameters. The readers of MP4 and MPEG-TS are our own: the library's reject common files
// (no edit list, a timecode track, more than 4 GB), allocate what a file claims, and take time quadratic in the size of a frame.
package media
