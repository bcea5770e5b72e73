package fleet

import "slices"

const apisKey = "api_urls"

// maxAPIs bounds the instances of the API, since each gets every heartbeat.
const maxAPIs = 8

// apis reads the URLs of the API's instances.
func (p *parser) apis(f fields) {
	entries, _ := p.list(f, "", apisKey)
	if len(entries) > maxAPIs {
		p.add(f.at(apisKey), "%s has %d entries, want at most %d", apisKey, len(entries), maxAPIs)
		return
	}
	for _, entry := range entries {
		if entry.kind != isString {
			p.wrong(entry, "an entry of "+apisKey, isString)
			continue
		}
		url, err := parseURL(entry.scalar.(string))
		switch {
		case err != nil:
			p.add(entry.at, "%s: %v", apisKey, err)
		case !slices.Contains(p.file.APIs, url):
			p.file.APIs = append(p.file.APIs, url)
		}
	}
}
