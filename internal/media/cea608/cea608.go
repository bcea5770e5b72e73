// Package cea608 tells which caption channels a video track has, and how catalogs name them. It does not decode captions.
package cea608

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Channels has the language of each of CC1 to CC4; "" = the channel has no captions.
type Channels [4]string

// Undetermined is the language of a channel that was found in the video, which does not name one.
const Undetermined = "und"

var names = [...]string{"CC1", "CC2", "CC3", "CC4"}

// All yields the name and the language of each channel that has captions.
func (c Channels) All() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for i, language := range c {
			if language != "" && !yield(names[i], language) {
				return
			}
		}
	}
}

// Union returns the channels of both.
func (c Channels) Union(other Channels) Channels {
	for i := range c {
		c[i] = cmp.Or(c[i], other[i])
	}
	return c
}

// captionData begins a message of ITU-T T.35 with cc_data: the country, the provider ATSC, its identifier and the type.
const captionData = "\xb5\x00\x31GA94\x03"

// IsCaptionData reports whether a message of ITU-T T.35 has CEA-608 or CEA-708, be it only padding.
func IsCaptionData(message []byte) bool { return bytes.HasPrefix(message, []byte(captionData)) }

// Detect returns the channels on which an SEI message with ITU-T T.35 user data starts captions (ATSC A/53 part 4, section
// 6.2.3). Padding does not count: many encoders send it without ever having captions.
func Detect(message []byte) (c Channels) {
	const process, valid, cea708 = 0x40, 4, 2
	const styles = "\x20\x25\x26\x27\x29" // the commands RCL, RU2 to RU4, and RDC
	data, ok := bytes.CutPrefix(message, []byte(captionData))
	if !ok || len(data) < 2 || data[0]&process == 0 {
		return c
	}
	count := min(int(data[0]&0x1f), len(data[2:])/3)
	for pair := range slices.Chunk(data[2:2+3*count], 3) {
		if pair[0]&(valid|cea708) == valid && pair[1]&0x76 == 0x14 && strings.IndexByte(styles, pair[2]&0x7f) >= 0 {
			field, channel := pair[0]&1, pair[1]>>3&1
			c[2*field+channel] = Undetermined
		}
	}
	return c
}

// Descriptor is an entry of a track's field "accessibility" in MSF. Our hang catalogs have the same field.
type Descriptor struct {
	Scheme string `json:"scheme"`
	Value  string `json:"value"`
}

const scheme = "urn:scte:dash:cc:cea-608:2015"

// Accessibility returns the field for the channels; nil = there are none.
func (c Channels) Accessibility() []Descriptor {
	var entries []string
	for name, language := range c.All() {
		entries = append(entries, fmt.Sprint(name, "=", language))
	}
	if entries == nil {
		return nil
	}
	return []Descriptor{{scheme, strings.Join(entries, ";")}}
}

// Channels reads a value such as "CC1=eng;CC3=spa". Entries that name no channel are ignored.
func (d Descriptor) Channels() (c Channels) {
	if d.Scheme != scheme {
		return c
	}
	for entry := range strings.SplitSeq(d.Value, ";") {
		name, language, _ := strings.Cut(strings.TrimSpace(entry), "=")
		if i := slices.Index(names[:], name); i >= 0 {
			c[i] = cmp.Or(language, Undetermined)
		}
	}
	return c
}
