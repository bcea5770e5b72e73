package lite

// AnnounceRequest opens an announce stream: it asks for every broadcast below a
// prefix, now and from now on. ANNOUNCE_REQUEST.
type AnnounceRequest struct {
	Prefix     string // clean; at most MaxPath bytes; empty = everything
	ExcludeHop uint64 // leave out routes through this hop; 0 = none; 04 and 05
}

// Append appends the framed message.
func (m AnnounceRequest) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	start := len(b)
	b = enc.AppendString(b, m.Prefix)
	if v.HasExcludeHop() {
		b = enc.AppendVarint(b, m.ExcludeHop)
	}
	return enc.PrefixLength(b, start)
}

// DecodeAnnounceRequest decodes a body.
func DecodeAnnounceRequest(body []byte, v Version) (m AnnounceRequest, err error) {
	r := v.reader(body)
	m.Prefix = r.Path(MaxPath)
	if v.HasExcludeHop() {
		m.ExcludeHop = r.Varint()
	}
	return m, finish(&r, "ANNOUNCE_REQUEST")
}

// AnnounceOK is a publisher's first message on an announce stream, ANNOUNCE_OK.
// 05 and later.
type AnnounceOK struct {
	Hop    uint64 // the publisher's own hop id, last of every chain on this stream; 0 = withheld
	Active uint64 // how many announcements follow at once as the initial set; a hint
}

// Append appends the framed message.
func (m AnnounceOK) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	start := len(b)
	b = enc.AppendVarint(b, m.Hop)
	b = enc.AppendVarint(b, m.Active)
	return enc.PrefixLength(b, start)
}

// DecodeAnnounceOK decodes a body.
func DecodeAnnounceOK(body []byte, v Version) (m AnnounceOK, err error) {
	r := v.reader(body)
	m.Hop = r.Varint()
	m.Active = r.Varint()
	return m, finish(&r, "ANNOUNCE_OK")
}

// AnnounceInit is the initial set of an announce stream on 01 and 02,
// ANNOUNCE_INIT. [Announce] messages follow it.
type AnnounceInit struct {
	Suffixes []string // below the requested prefix, clean; at most MaxInit
}

// Append appends the framed message.
func (m AnnounceInit) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	start := len(b)
	b = enc.AppendVarint(b, uint64(len(m.Suffixes)))
	for _, s := range m.Suffixes {
		b = enc.AppendString(b, s)
	}
	return enc.PrefixLength(b, start)
}

// DecodeAnnounceInit decodes a body of at most MaxMessage bytes.
func DecodeAnnounceInit(body []byte, v Version) (m AnnounceInit, err error) {
	r := v.reader(body)
	for range r.Count(MaxInit) {
		m.Suffixes = append(m.Suffixes, r.Path(MaxPath))
	}
	return m, finish(&r, "ANNOUNCE_INIT")
}
