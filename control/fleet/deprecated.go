// Package fleet keeps the names by which programs know the fleet file and the state of a fleet.
package fleet

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// The types of the fleet file and the state of a fleet.
//
// Deprecated: call the control API, or check a fleet file with "moqmesh check".
type (
	Alert        = fleet.Alert
	AlertType    = fleet.AlertType
	Channel      = fleet.Channel
	Drift        = fleet.Drift
	Entry        = fleet.Entry
	Event        = fleet.Event
	File         = fleet.File
	Health       = fleet.Health
	InboundLink  = fleet.InboundLink
	Incident     = fleet.Incident
	Joined       = fleet.Joined
	Kept         = fleet.Kept
	Link         = fleet.Link
	Memory       = fleet.Memory
	Node         = fleet.Node
	NodeBrief    = fleet.NodeBrief
	NodeFull     = fleet.NodeFull
	NodeStatus   = fleet.NodeStatus
	Overview     = fleet.Overview
	Peer         = fleet.Peer
	Problem      = fleet.Problem
	Problems     = fleet.Problems
	Reason       = fleet.Reason
	Region       = fleet.Region
	RegionFull   = fleet.RegionFull
	RegionStatus = fleet.RegionStatus
	Ring         = fleet.Ring
	Role         = fleet.Role
	Sample       = fleet.Sample
	Selection    = fleet.Selection
	Service      = fleet.Service
	Severity     = fleet.Severity
	Standing     = fleet.Standing
	State        = fleet.State
	Status       = fleet.Status
	StoreTrouble = fleet.StoreTrouble
	StoreWatch   = fleet.StoreWatch
	Trouble      = fleet.Trouble
	Webhook      = fleet.Webhook
)

// The constants of the fleet file and the state of a fleet.
//
// Deprecated: call the control API, or check a fleet file with "moqmesh check".
const (
	AlertsMore        = fleet.AlertsMore
	AlertsTest        = fleet.AlertsTest
	BackWithin        = fleet.BackWithin
	BadCert           = fleet.BadCert
	Busy              = fleet.Busy
	ClockOff          = fleet.ClockOff
	Cordoned          = fleet.Cordoned
	Critical          = fleet.Critical
	CutOff            = fleet.CutOff
	DefaultCost       = fleet.DefaultCost
	DefaultDownAfter  = fleet.DefaultDownAfter
	DefaultHeartbeat  = fleet.DefaultHeartbeat
	DefaultPerRegion  = fleet.DefaultPerRegion
	Degraded          = fleet.Degraded
	Down              = fleet.Down
	Edge              = fleet.Edge
	Failed            = fleet.Failed
	FleetDown         = fleet.FleetDown
	FleetUp           = fleet.FleetUp
	Forgiven          = fleet.Forgiven
	Gigabyte          = fleet.Gigabyte
	Info              = fleet.Info
	KeyRefused        = fleet.KeyRefused
	LinkGrace         = fleet.LinkGrace
	MaxAlerts         = fleet.MaxAlerts
	MaxEvents         = fleet.MaxEvents
	MaxFile           = fleet.MaxFile
	MaxIncidents      = fleet.MaxIncidents
	MaxOrigins        = fleet.MaxOrigins
	MaxProblems       = fleet.MaxProblems
	MaxSamples        = fleet.MaxSamples
	Measured          = fleet.Measured
	Misnamed          = fleet.Misnamed
	NeverHeard        = fleet.NeverHeard
	NoSuchRelay       = fleet.NoSuchRelay
	NotAnswering      = fleet.NotAnswering
	Origin            = fleet.Origin
	Partly            = fleet.Partly
	PublisherBack     = fleet.PublisherBack
	PublisherGone     = fleet.PublisherGone
	Quiet             = fleet.Quiet
	RecordingMissing  = fleet.RecordingMissing
	RecordingResumed  = fleet.RecordingResumed
	RegionDown        = fleet.RegionDown
	RegionUp          = fleet.RegionUp
	Regions           = fleet.Regions
	RelayAdmitting    = fleet.RelayAdmitting
	RelayDown         = fleet.RelayDown
	RelaySaturated    = fleet.RelaySaturated
	RelayUp           = fleet.RelayUp
	SampleEvery       = fleet.SampleEvery
	Saturated         = fleet.Saturated
	ServiceDown       = fleet.ServiceDown
	ServiceKeyRefused = fleet.ServiceKeyRefused
	ServiceSilent     = fleet.ServiceSilent
	ServiceStale      = fleet.ServiceStale
	ServiceUnready    = fleet.ServiceUnready
	ServiceUp         = fleet.ServiceUp
	Silent            = fleet.Silent
	SilentCost        = fleet.SilentCost
	SpareCost         = fleet.SpareCost
	StaleScopes       = fleet.StaleScopes
	StartGrace        = fleet.StartGrace
	StoreDown         = fleet.StoreDown
	StoreGrace        = fleet.StoreGrace
	StoreUp           = fleet.StoreUp
	TurnsAway         = fleet.TurnsAway
	Unknown           = fleet.Unknown
	Unreachable       = fleet.Unreachable
	Up                = fleet.Up
	Warning           = fleet.Warning
	Well              = fleet.Well
)

// The variables of the fleet file and the state of a fleet.
//
// Deprecated: call the control API, or check a fleet file with "moqmesh check".
var (
	AlertTypes = fleet.AlertTypes
	Reasons    = fleet.Reasons
)

// CheckID is [fleet.CheckID].
//
// Deprecated: call the control API, or check a fleet file with "moqmesh check".
func CheckID(id string) error { return fleet.CheckID(id) }

// CheckURL is [fleet.CheckURL].
//
// Deprecated: call the control API, or check a fleet file with "moqmesh check".
func CheckURL(s string) (string, error) { return fleet.CheckURL(s) }

// NewState is [fleet.NewState].
//
// Deprecated: call the control API, or check a fleet file with "moqmesh check".
func NewState(now time.Time, f *File) *State { return fleet.NewState(now, f) }

// Parse is [fleet.Parse].
//
// Deprecated: call the control API, or check a fleet file with "moqmesh check".
func Parse(data []byte) (*File, error) { return fleet.Parse(data) }
