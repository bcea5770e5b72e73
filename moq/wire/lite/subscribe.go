package lite

// Subscribe asks for the groups of a track, SUBSCRIBE. It opens a subscribe stream.
type Subscribe struct {
	ID        uint64 // unique in the session, rising from 0
	Broadcast string // clean path; at most MaxPath bytes
	Track     string // opaque; at most MaxTrackName bytes
	Preferences
}

// Append appends the framed message.
func (m Subscribe) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	start := len(b)
	b = enc.AppendVarint(b, m.ID)
	b = enc.AppendString(b, m.Broadcast)
	b = enc.AppendString(b, m.Track)
	b = m.Preferences.append(b, v)
	return enc.PrefixLength(b, start)
}

// DecodeSubscribe decodes a body.
func DecodeSubscribe(body []byte, v Version) (m Subscribe, err error) {
	r := v.reader(body)
	m.ID = r.Varint()
	m.Broadcast = r.Path(MaxPath)
	m.Track = r.String(MaxTrackName)
	m.Preferences = readPreferences(&r, v)
	return m, finish(&r, "SUBSCRIBE")
}

// SubscribeUpdate replaces all preferences of a subscription, SUBSCRIBE_UPDATE.
// The subscriber sends it on the subscribe stream. 03 and later.
type SubscribeUpdate struct {
	Preferences
}

// Append appends the framed message.
func (m SubscribeUpdate) Append(b []byte, v Version) []byte {
	start := len(b)
	b = m.Preferences.append(b, v)
	return v.Encoding().PrefixLength(b, start)
}

// DecodeSubscribeUpdate decodes a body.
func DecodeSubscribeUpdate(body []byte, v Version) (m SubscribeUpdate, err error) {
	r := v.reader(body)
	m.Preferences = readPreferences(&r, v)
	return m, finish(&r, "SUBSCRIBE_UPDATE")
}
