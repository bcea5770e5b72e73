package agentdocs

import "github.com/moqmesh/moqmesh/token"

// TranscodedStreams returns the ids of the streams that transcoders stand by for, by path. The map must not be changed.
func (t *Snapshot) TranscodedStreams() map[string]string { return t.transcoded() }

func (d *streamDocs) transcodedStreams() map[string]string {
	all := make(map[string]string)
	for _, r := range d.streams() {
		if r.Transcode {
			all[token.Join(r.Scope, r.Namespace)] = r.Stream
		}
	}
	return all
}
