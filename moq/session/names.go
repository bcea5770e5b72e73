package session

import "github.com/moqmesh/moqmesh/moq/session/core"

// The types that programs use with sessions. Package core documents them.
type (
	Access        = core.Access
	Class         = core.Class
	CloseError    = core.CloseError
	Config        = core.Config
	Conn          = core.Conn
	Control       = core.Control
	Counters      = core.Counters
	Delays        = core.Delays
	End           = core.End
	Limit         = core.Limit
	Limited       = core.Limited
	Limits        = core.Limits
	LostError     = core.LostError
	ReceiveStream = core.ReceiveStream
	SendStream    = core.SendStream
	SessionCode   = core.SessionCode
	Slots         = core.Slots
	Stats         = core.Stats
	Stream        = core.Stream
	StreamCode    = core.StreamCode
	StreamError   = core.StreamError
	Traffic       = core.Traffic
)

// Codes, and the names of what is counted and limited.
const (
	ClassAnnounce         = core.ClassAnnounce
	ClassFetch            = core.ClassFetch
	ClassGoaway           = core.ClassGoaway
	ClassOther            = core.ClassOther
	ClassProbe            = core.ClassProbe
	ClassSession          = core.ClassSession
	ClassSubscribe        = core.ClassSubscribe
	ClassTrackInfo        = core.ClassTrackInfo
	CodeControlTimeout    = core.CodeControlTimeout
	CodeGoawayTimeout     = core.CodeGoawayTimeout
	CodeInternal          = core.CodeInternal
	CodeKeyValue          = core.CodeKeyValue
	CodeNoError           = core.CodeNoError
	CodeProtocolViolation = core.CodeProtocolViolation
	CodeTooMany           = core.CodeTooMany
	CodeUnauthorized      = core.CodeUnauthorized
	CodeVersion           = core.CodeVersion
	EndIdle               = core.EndIdle
	EndLocal              = core.EndLocal
	EndLost               = core.EndLost
	EndPeer               = core.EndPeer
	EndViolation          = core.EndViolation
	LimitAll              = core.LimitAll
	LimitAnnounceRequests = core.LimitAnnounceRequests
	LimitAnnouncements    = core.LimitAnnouncements
	LimitOpening          = core.LimitOpening
	LimitOther            = core.LimitOther
	LimitPaths            = core.LimitPaths
	LimitSubscriptions    = core.LimitSubscriptions
	StreamCancelled       = core.StreamCancelled
	StreamControlTimeout  = core.StreamControlTimeout
	StreamDeliveryTimeout = core.StreamDeliveryTimeout
	StreamEvicted         = core.StreamEvicted
	StreamExpired         = core.StreamExpired
	StreamFrameTooLarge   = core.StreamFrameTooLarge
	StreamGoingAway       = core.StreamGoingAway
	StreamGroupTooLarge   = core.StreamGroupTooLarge
	StreamInternal        = core.StreamInternal
	StreamMalformed       = core.StreamMalformed
	StreamNoCapacity      = core.StreamNoCapacity
	StreamNotFound        = core.StreamNotFound
	StreamOverloaded      = core.StreamOverloaded
	StreamSessionClosed   = core.StreamSessionClosed
	StreamTimestamp       = core.StreamTimestamp
	StreamTooFarBehind    = core.StreamTooFarBehind
	StreamUnroutable      = core.StreamUnroutable
	StreamWrongSize       = core.StreamWrongSize
)

// Defaults, names and errors.
var (
	ClassNames         = core.ClassNames
	DefaultLimits      = core.DefaultLimits
	DelayBounds        = core.DelayBounds
	EndNames           = core.EndNames
	ErrDatagramDropped = core.ErrDatagramDropped
	ErrNoCredit        = core.ErrNoCredit
)

var (
	AllLimits = core.AllLimits
	EndOf     = core.EndOf
	Flush     = core.Flush
	RandomID  = core.RandomID
)
