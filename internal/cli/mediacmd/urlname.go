package mediacmd

import (
	"net/url"
	"strings"
)

// mediaSuffix ends the names of broadcasts with video and audio.
const mediaSuffix = ".hang"

// takeName takes the name of a broadcast out of the URLs of the relays; "" = they have none.
func (c *Connection) takeName() (name string, err error) {
	c.URL, name = CutName(c.URL)
	for i, relay := range c.others {
		var other string
		if c.others[i], other = CutName(relay); name == "" {
			name = other
		} else if other != "" && other != name {
			return "", c.flags.UsageErrorf("the URLs name two broadcasts, %q and %q", name, other)
		}
	}
	return name, nil
}

// CutName splits a link to a relay's page (URL#NAME?jwt=TOKEN) or the src of an element (URL/NAME.hang?jwt=TOKEN).
func CutName(link string) (relay, name string) {
	relay, fragment, _ := strings.Cut(link, "#")
	relay, query, _ := strings.Cut(relay, "?")
	name, more, _ := strings.Cut(fragment, "?")
	if name == "" {
		slash := strings.LastIndexByte(relay, '/')
		if strings.Count(relay, "/") < 3 || !strings.HasSuffix(relay, mediaSuffix) || strings.HasPrefix(relay, "unix:") {
			return link, ""
		}
		relay, name = relay[:slash+1], relay[slash+1:]
	}
	if query = strings.Trim(more+"&"+query, "&"); query != "" {
		relay += "?" + query
	}
	if plain, err := url.PathUnescape(name); err == nil {
		name = plain
	}
	return relay, name
}
