package apitypes

// MaxShortages limits the shortages in one report.
const MaxShortages = 32

// MaxResource and MaxShortageScope limit the two fields of a [Shortage], in bytes.
const MaxResource, MaxShortageScope = 32, 200

// The types of the alerts about a [Shortage].
const (
	ShortageBegan = "shortage.began"
	ShortageEnded = "shortage.ended"
)

// FrontService is the kind in the reports of the front proxy of "moqmesh up". They hold only shortages, and do not make
// the proxy a service of the fleet.
const FrontService = "front"

// Shortage says that a limit which accounts share has recently run out, and which account had to give way. Under
// max-min fairness, that is the account that uses the most.
type Shortage struct {
	Resource string `json:"resource" maxLength:"32" doc:"what ran out, such as memory, cache, encoders or connections"`
	Scope    string `json:"scope" maxLength:"200" doc:"the account that was refused or cut back"`
}

// SendLimits limit what the publishers of an account send to one relay or ingest.
type SendLimits struct {
	Broadcasts *int64 `json:"max_broadcasts,omitempty" doc:"broadcasts at once; absent = the default"`
	BPS        *int64 `json:"max_publish_bps,omitempty" doc:"bits per second of all its broadcasts together; absent = no limit"`
}
