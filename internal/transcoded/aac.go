package transcoded

// A transcoder's AAC has this sample rate, and this bitrate for each channel.
const AACSampleRate, AACChannelBitrate = 48_000, 64_000

// AACChannels returns how many channels the AAC of a source has.
func AACChannels(source int) int { return min(max(source, 1), 2) }

// RecordedSuffix follows the name of a track in that under which an archive keeps its AAC. It does so for the codecs of [Required].
const RecordedSuffix = ".moqmesh.aac"
