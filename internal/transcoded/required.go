package transcoded

// requiredNames has the names that people know for the codecs of Required, by their names in catalogs.
var requiredNames = map[string]string{"ac-3": "AC-3", "ec-3": "E-AC-3", "mp2": "MP2", "alaw": "G.711 A-law", "ulaw": "G.711 mu-law"}

// Required reports whether audio in a codec reaches most viewers only as a transcoder's AAC. Such a track is carried, recorded
// and clipped as it is. It comes after other audio, and HLS and restreams do without it rather than fail.
func Required(codec string) bool { return requiredNames[codec] != "" }

// CodecName returns what people call a codec for which a transcoder is required.
func CodecName(codec string) string { return requiredNames[codec] }
