package media

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	mediacatalog "github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxMessage bounds a message, in bytes, and maxMessageTracks the tracks of messages.
	maxMessage, maxMessageTracks = 64 << 10, 16
	// groupMessages is how many messages a group takes, so that it stays below moq.MaxGroup.
	groupMessages = 256
)

// dataTracks are the event timelines and the tracks of messages of a Writer. They stay listed until it is closed.
type dataTracks struct {
	listed       []mediacatalog.DataTrack
	events, cues *eventTrack // nil = not listed
	messages     []*messageTrack
	recentCues   []recentCue

	// The leading track is the first of video, or else the first. These count its samples: those that the caller has
	// passed, those of them that have been published, and those before the last restart.
	taken, placed, restartedAt uint64

	shift   time.Duration // from the source's time to the broadcast's, by the last sample of the leading track
	newest  time.Duration // the latest presentation time of that track
	waiting []callerEvent
}

// eventTrack is an event timeline, with the limit of its rate.
type eventTrack struct {
	*events.Writer
	limit *rate.Limiter
}

func (t *eventTrack) writeLimited(now time.Time, mediaTime time.Duration, r events.Record) error {
	if !t.limit.AllowN(now, 1) {
		return errEventRate
	}
	return t.Write(mediaTime, r)
}

// messageTrack has a frame for each message.
type messageTrack struct {
	name   string
	w      *moq.TrackWriter
	next   uint64           // the number of the next group
	group  *moq.GroupWriter // nil = none is open
	began  time.Time        // of the group
	frames int              // in the group
	last   time.Duration    // the timestamp of the last message
}

// Message publishes a message of up to 64 KiB on a data track, at the time of the newest video frame. The catalogs list
// the track from its first message on, or from the start if it is in [Writer.DataTracks]. A broadcast can have 16 such
// tracks. A name has at most 64 bytes, and is none that the Writer uses itself, such as "video2" or "events".
func (w *Writer) Message(now time.Time, track string, payload []byte) error {
	if len(payload) > maxMessage {
		return fmt.Errorf("%w: a message has %d bytes, and the limit is %d", ErrDataTooLarge, len(payload), maxMessage)
	}
	if err := w.listData(now, track, ""); err != nil {
		return err
	}
	t := w.data.messages[slices.IndexFunc(w.data.messages, func(t *messageTrack) bool { return t.name == track })]
	if err := t.write(now, w.mediaTime(), payload); err != nil {
		return fmt.Errorf("track %s: %w", track, err)
	}
	return nil
}

func (t *messageTrack) write(now time.Time, at time.Duration, payload []byte) (err error) {
	t.advance(now)
	if t.group == nil {
		t.group, err = t.w.Group(t.next)
		if err != nil {
			return err
		}
		t.next, t.began, t.frames = t.next+1, now, 0
	}
	t.frames, t.last = t.frames+1, max(t.last, at)
	return t.group.WriteFrame(moq.Frame{Timestamp: uint64(t.last.Microseconds()), Payload: payload})
}

// advance ends a group that is old or full.
func (t *messageTrack) advance(now time.Time) {
	if now.Sub(t.began) >= events.GroupTime || t.frames >= groupMessages {
		t.endGroup()
	}
}

func (t *messageTrack) endGroup() {
	if t.group != nil {
		_ = t.group.Close() // what went wrong with it was reported by its writes
		t.group = nil
	}
}

// mediaTime returns the time of the newest video frame in the broadcast. While the video pauses, it follows the audio.
func (w *Writer) mediaTime() time.Duration {
	return max(w.data.newest, w.line.end-backward, firstTime)
}

// leading returns the track whose clock events use; nil = none is listed.
func (w *Writer) leading() *outgoing {
	if len(w.tracks) == 0 {
		return nil
	}
	return w.tracks[max(slices.IndexFunc(w.tracks, func(o *outgoing) bool { return o.Video }), 0)]
}

// listData creates a data track unless it exists, and then publishes the catalogs.
func (w *Writer) listData(now time.Time, name, eventType string) error {
	created, err := w.createData(name, eventType)
	if err != nil || !created || w.run == "" {
		return err
	}
	return w.publish(now)
}

// createDeclared creates the tracks of Writer.DataTracks, and the timelines of the source of some tracks.
func (w *Writer) createDeclared(all []*Track) error {
	for _, name := range w.DataTracks {
		eventType := ""
		if name == EventTrack {
			eventType = events.EventType
		}
		if _, err := w.createData(name, eventType); err != nil {
			return err
		}
	}
	for _, t := range all {
		if err := w.listSourceTimelines(t.timelines); err != nil {
			return err
		}
	}
	return nil
}

// ownName matches the names of the tracks that a Writer or an archive makes, except those of the HLS index.
var ownName = regexp.MustCompile(`^((video|audio)[0-9]*|catalog(\.json)?|events\.(api|public)|(events|scte35)(\.once)?)$`)

// createData creates an event timeline, or without an event type a track of messages, unless it exists.
func (w *Writer) createData(name, eventType string) (created bool, err error) {
	d, entry := &w.data, mediacatalog.DataTrack{Name: name, EventType: eventType}
	switch {
	case slices.Contains(d.listed, entry):
		return false, nil
	case eventType != "":
	case !events.ValidName(name) || ownName.MatchString(name) || strings.HasSuffix(name, hlsindex.Suffix):
		return false, fmt.Errorf("%w: a data track cannot have the name %.70q", ErrInvalidData, name)
	case len(d.messages) == maxMessageTracks:
		return false, fmt.Errorf("%w: a broadcast has at most %d tracks of messages", ErrInvalidData, maxMessageTracks)
	}
	track, err := w.b.Create(name, events.TrackInfo)
	if err != nil {
		return false, fmt.Errorf("create track %s: %w", name, err)
	}
	switch eventType {
	case "":
		d.messages = append(d.messages, &messageTrack{name: name, w: track})
	case events.SCTE35Type:
		d.cues, err = w.newEventTrack(track, entry)
	default:
		d.events, err = w.newEventTrack(track, entry)
	}
	if err != nil {
		return false, err
	}
	d.listed = append(d.listed, entry)
	return true, nil
}

// newEventTrack returns the timeline on a track, and creates its copy without repeats, which no catalog lists.
func (w *Writer) newEventTrack(track *moq.TrackWriter, entry mediacatalog.DataTrack) (*eventTrack, error) {
	once, err := w.b.Create(entry.Name+events.OnceSuffix, events.TrackInfo)
	if err != nil {
		return nil, fmt.Errorf("create track %s: %w", entry.Name+events.OnceSuffix, err)
	}
	t := &eventTrack{events.NewWriter(track, entry.EventType, 0), events.NewLimiter()}
	t.Once, t.HoldBack = once, entry.EventType != events.SCTE35Type // cues keep their pre-roll
	return t, nil
}

// advanceData takes a sample whose times are the broadcast's. It publishes what has waited for it, and ends old groups.
func (w *Writer) advanceData(now time.Time, o *outgoing, s Sample) error {
	d := &w.data
	if o == w.leading() {
		d.placed, d.shift = d.placed+1, o.Time(s.PTS-s.sourcePTS)
		shown := min(s.PTS, s.DTS+o.Units(backward)) // one wrong timestamp must not move later events
		d.newest = max(d.newest, o.Time(shown))
	}
	for _, t := range d.messages {
		t.advance(now)
	}
	err := errors.Join(w.writeSourceEvents(now, o.Track, s), w.writeWaitingEvents())
	for _, t := range [...]*eventTrack{d.events, d.cues} {
		if t != nil && err == nil {
			err = t.Advance(w.line.end)
		}
	}
	return err
}

// closeData ends the data tracks.
func (w *Writer) closeData() (err error) {
	d := &w.data
	unsent := len(d.waiting)
	if d.events != nil {
		unsent += d.events.Held()
	}
	for range unsent {
		w.warn(Warning{WarnEvent, "an event is left out: no frame follows it", "send it before the last frame"})
	}
	d.waiting = nil
	for _, t := range d.messages {
		t.endGroup()
		t.w.Finish()
	}
	for _, t := range [...]*eventTrack{d.events, d.cues} {
		if t != nil {
			err = errors.Join(err, t.Close())
		}
	}
	return err
}
