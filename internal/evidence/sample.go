package evidence

import (
	"cmp"
	"time"
)

// Interval is how often an observer in the fleet takes a sample.
const Interval = 5 * time.Second

// Publisher is the [Sample.Upstream] of a broadcast that a relay gets from a client, not from another relay.
const Publisher = "publisher"

// The values of [Sample.Switch] at an ingest or a relay, whose publisher's connection has ended before the broadcast.
const (
	Closed = "closed" // by the encoder or its host
	Lost   = "lost"   // by a timeout
)

// Finished is the [Sample.Switch] of a relay whose publisher has ended its media in order. That alone is no trouble.
const Finished = "finished"

// Stopped is the [Sample.Switch] of an ingest that has shut down while its encoder was sending.
const Stopped = "stopped"

// Sample is what one observer has measured between two moments. Absent fields are zero, or do not apply to the observer.
// Its JSON is both uploaded and stored.
type Sample struct {
	// From and To are Unix times in milliseconds.
	From int64 `json:"from"`
	To   int64 `json:"to"`

	// StalledMs is the time without a frame to show: by a [StallMeter] in the fleet, and on the screen at a player.
	StalledMs int64 `json:"stalled_ms,omitempty"`
	// Bytes is the media that has arrived, or for a session what was sent. Frames counts those of the main track that arrived.
	Bytes  int64 `json:"bytes,omitempty"`
	Frames int64 `json:"frames,omitempty"`
	// DroppedGroups were skipped or cut short, because the viewer or a transcoder's encoder did not keep up.
	DroppedGroups int64 `json:"dropped_groups,omitempty"`
	// Transcoded says that the sample is about a transcoder's renditions of the stream, or of a session that read one.
	Transcoded bool `json:"transcoded,omitempty"`

	// Upstream is the [Series.Hop] of the relay that the broadcast came from at the start of the sample, or [Publisher]. If a
	// stall has outlasted that route, it is the one on which the stall began. "" = unknown.
	Upstream string `json:"upstream,omitempty"`
	// Switch is why the broadcast left that route, as a route.Cause, or [Closed], [Lost], [Finished] or [Stopped]; "" = it did not.
	Switch string `json:"switch,omitempty"`

	Network `json:"network,omitzero"`
	Load    `json:"load,omitzero"`
	Screen  `json:"screen,omitzero"`
}

// Network describes the connection on which the media arrives, or for a session the one on which it leaves.
type Network struct {
	// Packets counts those that carry the media, including LostPackets. Packets that were repaired count as lost.
	Packets     int64 `json:"packets,omitempty"`
	LostPackets int64 `json:"lost_packets,omitempty"`
	// RTTMs is the highest smoothed round trip in the sample, and MinRTTMs the lowest of the connection.
	RTTMs    int64 `json:"rtt_ms,omitempty"`
	MinRTTMs int64 `json:"min_rtt_ms,omitempty"`
	// WaitedMs is the time for which the connection held the media up. A receiver counts it while the rest of a frame is overdue
	// or the sender's host does not answer, and a sender while its data stays queued or unacknowledged. Waits of less than
	// [JitterBuffer] do not count.
	WaitedMs int64 `json:"waited_ms,omitempty"`
}

// Load describes the observer's process. It is the same for all its streams.
type Load struct {
	// Busy is the highest share of its CPU that was in use, from 0 to 1.
	Busy float64 `json:"busy,omitempty"`
	// PausedMs is the time for which the process did not get to run, in pauses of at least [JitterBuffer].
	PausedMs int64 `json:"paused_ms,omitempty"`
	// Congested is the share of its viewers' networks on which all sessions were [Network.Impaired], from 0 to 1. It is 0 with
	// fewer than [MinNetworks].
	Congested float64 `json:"congested,omitempty"`
}

// MinNetworks is how many networks (a /24 of IPv4, a /48 of IPv6) a relay needs viewers in to tell [Load.Congested].
const MinNetworks = 5

// Screen has what only a player knows.
type Screen struct {
	Stalls int64 `json:"stalls,omitempty"`
	// BufferedStallMs is the part of StalledMs in which the player had media, and did not get it on the screen.
	BufferedStallMs int64 `json:"buffered_stall_ms,omitempty"`
	DroppedFrames   int64 `json:"dropped_frames,omitempty"`
	// Bitrate is that of the rendition, and Throughput the lowest that the player has measured, both in bit/s.
	Bitrate    int64 `json:"bitrate,omitempty"`
	Throughput int64 `json:"throughput,omitempty"`
	LatencyMs  int64 `json:"latency_ms,omitempty"` // the highest
	// Error is the player's code for an error that ended playback; at most [MaxName] bytes.
	Error string `json:"error,omitempty"`
}

// The levels from which a measurement is a sign of trouble.
const (
	// lossLimit is above what Wi-Fi and mobile networks lose when they work well.
	lossLimit = 0.03
	// minLostPackets keeps a few packets of a quiet connection from counting as a high loss.
	minLostPackets = 5
	// queueLimitMs is a round trip's growth that only a full queue explains.
	queueLimitMs = 300
	// busyLimit is above the load at which a relay refuses new viewers.
	busyLimit = 0.9
	// congestedLimit is the share of networks from which their common cause is the relay's own link.
	congestedLimit = 0.6
	// droppedFramesLimit is in frames a second: a sixth of 30, which viewers see as stutter.
	droppedFramesLimit = 5
)

// Loss returns the lost share of the packets.
func (n Network) Loss() float64 {
	if n.Packets <= 0 {
		return 0
	}
	return min(1, float64(n.LostPackets)/float64(n.Packets))
}

// Lossy reports whether the connection lost more packets than a good one does.
func (n Network) Lossy() bool { return n.LostPackets >= minLostPackets && n.Loss() >= lossLimit }

// Queueing reports whether packets waited in a full queue on their way.
func (n Network) Queueing() bool { return n.MinRTTMs > 0 && n.RTTMs-n.MinRTTMs >= queueLimitMs }

// Impaired reports whether the connection shows any sign of trouble.
func (n Network) Impaired() bool { return n.Lossy() || n.Queueing() || n.WaitedMs > 0 }

// OutOfCPU reports whether the process had no CPU time to spare.
func (l Load) OutOfCPU() bool { return l.Busy >= busyLimit }

// OutOfBandwidth reports whether so many viewers had trouble at once that the relay's own link must be the cause.
func (l Load) OutOfBandwidth() bool { return l.Congested >= congestedLimit }

// Overloaded reports whether the process shows any sign of trouble.
func (l Load) Overloaded() bool { return l.PausedMs > 0 || l.OutOfCPU() || l.OutOfBandwidth() }

// LengthMs returns how long the sample is.
func (s Sample) LengthMs() int64 { return s.To - s.From }

// Stuttering reports whether a player dropped enough frames for its viewer to notice. A sample shorter than [Interval] needs as
// many as a whole one, since players drop a few frames whenever they start or seek.
func (s Sample) Stuttering() bool {
	return s.DroppedFrames*1000 >= droppedFramesLimit*max(s.LengthMs(), Interval.Milliseconds())
}

// Switched reports whether the broadcast has left its route before its end.
func (s Sample) Switched() bool { return s.Switch != "" && s.Switch != Finished }

// Troubled reports whether the sample shows anything that a diagnosis may need the exact time of.
func (s Sample) Troubled() bool {
	return s.StalledMs > 0 || s.DroppedGroups > 0 || s.Switched() || s.Error != "" || s.Impaired() || s.Overloaded() || s.Stuttering()
}

// Merge returns the sum of two samples. The route is that of s.
func (s Sample) Merge(later Sample) Sample {
	s.From, s.To = min(s.From, later.From), max(s.To, later.To)
	s.StalledMs += later.StalledMs
	s.Bytes += later.Bytes
	s.Frames += later.Frames
	s.DroppedGroups += later.DroppedGroups
	s.Transcoded = s.Transcoded || later.Transcoded
	s.Upstream = cmp.Or(s.Upstream, later.Upstream)
	s.Switch = cmp.Or(s.Switch, later.Switch)

	s.Packets += later.Packets
	s.LostPackets += later.LostPackets
	s.RTTMs = max(s.RTTMs, later.RTTMs)
	s.MinRTTMs = lowestKnown(s.MinRTTMs, later.MinRTTMs)
	s.WaitedMs += later.WaitedMs

	s.Busy = max(s.Busy, later.Busy)
	s.PausedMs += later.PausedMs
	s.Congested = max(s.Congested, later.Congested)

	s.Stalls += later.Stalls
	s.BufferedStallMs += later.BufferedStallMs
	s.DroppedFrames += later.DroppedFrames
	s.Bitrate = cmp.Or(later.Bitrate, s.Bitrate)
	s.Throughput = lowestKnown(s.Throughput, later.Throughput)
	s.LatencyMs = max(s.LatencyMs, later.LatencyMs)
	s.Error = cmp.Or(later.Error, s.Error)
	return s
}

// lowestKnown returns the lower of two figures, of which 0 means unknown.
func lowestKnown(a, b int64) int64 {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}
