package apitypes

// Copies says how viewers are spread over relays. Each relay with a viewer of a stream needs one copy of it.
type Copies struct {
	Watched int                     `json:"watched" doc:"streams that have viewers at relays"`
	Viewers int                     `json:"viewers"`
	Copies  int                     `json:"copies" doc:"of all streams: one for each relay with a viewer"`
	Fewest  int                     `json:"fewest" doc:"copies if each stream had one in each region where it is watched"`
	Regions map[string]RegionCopies `json:"regions" doc:"those with viewers, by id"`
	Streams []StreamCopies          `json:"streams" doc:"up to 1000, by id"`
	Next    string                  `json:"next,omitempty" doc:"the value of after for the next page; absent = this is the last"`
}

// RegionCopies is the part of one region.
type RegionCopies struct {
	Copies    int            `json:"copies"`
	Audiences []AudienceSize `json:"audiences" doc:"the smallest first"`
}

// AudienceSize is how many streams have a certain number of viewers.
type AudienceSize struct {
	Viewers int `json:"viewers"`
	Streams int `json:"streams"`
}

// StreamCopies is where a stream is watched.
type StreamCopies struct {
	Stream  string         `json:"stream"`
	Copies  int            `json:"copies"`
	Viewers map[string]int `json:"viewers" doc:"by relay"`
}
