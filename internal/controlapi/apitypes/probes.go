package apitypes

// Limits of the round trips that agents measure for the API.
const (
	MaxProbes      = 8      // URLs in one reply to a heartbeat
	MaxRoundTrips  = 64     // results in one heartbeat
	MaxRoundTripMS = 60_000 // one result, in milliseconds
)
