package fleet

import (
	"strconv"
	"strings"
)

// Service is an ingest, an archive or an HLS server that reports to the control API.
type Service struct {
	ID     string   `json:"id"`
	Kind   string   `json:"kind"` // ingest, archive or hls
	Region string   `json:"region,omitempty"`
	URLs   []string `json:"urls,omitempty"` // its public addresses
	// Status is Up, Down, or Unknown for a few seconds after a start of the API or while the service is getting ready.
	Status   NodeStatus `json:"status"`
	Reason   string     `json:"reason,omitempty"`  // why it is not up, with details after a colon
	Warning  string     `json:"warning,omitempty"` // a problem that does not take it down
	Version  string     `json:"version,omitempty"`
	LastSeen int        `json:"last_seen_s"` // seconds since its last report
	SendMbps float64    `json:"send_mbps"`   // to viewers and other platforms
}

// Why a service is down.
const (
	ServiceSilent     Reason = "it does not report"
	ServiceKeyRefused Reason = "its key is refused"
	ServiceUnready    Reason = "it is not ready"
	ServiceStale      Reason = "its rules are out of date"
)

// Advice returns what to do about a service that is down; "" = nothing.
func (s Service) Advice() string {
	if s.Status != Down {
		return ""
	}
	why, _, _ := strings.Cut(s.Reason, ": ")
	return Reason(why).Advice()
}

// otherTrouble says what is wrong beside the relays, as a clause; "" = nothing.
func (o Overview) otherTrouble() string {
	var down []string
	for _, s := range o.Services {
		if s.Status == Down {
			down = append(down, s.ID)
		}
	}
	switch {
	case len(down) == 1:
		return "the service " + down[0] + " is down"
	case len(down) > 1:
		return strconv.Itoa(len(down)) + " services are down"
	case len(o.Unrecorded) > 0:
		return "not every live stream is being recorded"
	}
	return o.worstCondition()
}
