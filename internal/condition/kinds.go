// Package condition is the one list of what can be wrong in a fleet. Pages, alerts, metrics, the Prometheus rules and the
// manual's table all follow from [Kinds]. Each part keeps its own conditions in a [Set], and sends them with its reports.
//
// The package does no IO and reads no clock.
package condition

import (
	"slices"
	"strings"
)

// Code names a kind of condition. It is also the type of the alert that begins one.
type Code string

// The conditions that the control API finds by watching the fleet.
const (
	FleetDown          Code = "fleet.down"
	RegionDown         Code = "region.down"
	RelayDown          Code = "relay.down"
	RelaySaturated     Code = "relay.saturated"
	RelayUnreachable   Code = "relay.unreachable"
	ServiceDown        Code = "service.down"
	StoreDown          Code = "store.down"
	PublisherGone      Code = "publisher.gone"
	RecordingMissing   Code = "recording.missing"
	TranscodeMissing   Code = "transcode.missing"
	RestoreUnconfirmed Code = "restore.unconfirmed"
	Shortage           Code = "shortage.began"
)

// The conditions that parts report about themselves. The comments say what [Condition.Key] is.
const (
	CertificateNotRenewed Code = "certificate.not_renewed" // the setting that names the certificate
	CertificateExpiring   Code = "certificate.expiring"    // the setting that names the certificate
	CertificateExpired    Code = "certificate.expired"     // the setting that names the certificate
	CertificateUnusable   Code = "certificate.unusable"    // the setting that names the certificate
	NameLapsing           Code = "name.lapsing"            // the earlier name
	CredentialExpiring    Code = "credential.expiring"     // the setting that names the token or client certificate
	DiskFilling           Code = "disk.filling"            // what the disk is for
	DiskFull              Code = "disk.full"               // what the disk is for
	DeletedEarly          Code = "recording.deleted_early" // none
	RecordingStopped      Code = "recording.stopped"       // none
	StorageUnreachable    Code = "storage.unreachable"     // which storage, such as "bucket" or "PostgreSQL"
	PartHung              Code = "part.hung"               // the part, such as "ingest"
	PartExiting           Code = "part.exiting"            // the part, such as "ingest"
	ServerSilent          Code = "server.silent"           // the server's region
	ChannelUnusable       Code = "channel.unusable"        // the name of the channel
	ServersOutOfStep      Code = "servers.out_of_step"     // none
	UsageLost             Code = "usage.lost"              // the relay or service that metered it
	SettingsRefused       Code = "settings.refused"        // none
)

// Severity says how urgent a condition is.
type Severity string

// The severities, from the lowest.
const (
	Info     Severity = "info"
	Warning  Severity = "warning"
	Critical Severity = "critical"
)

// Kind describes the conditions with one code.
type Kind struct {
	Code Code
	// Severity is the usual one. The loss of a relay is critical if it is an origin.
	Severity Severity
	// Outage says that whatever has the condition serves neither viewers nor encoders.
	Outage bool
	// Summary says what is wrong, as a clause without a capital or a full stop.
	Summary string
	// Advice says what to do, in whole sentences.
	Advice string

	end string // the type of the alert that ends it, if that is not the code with [endSuffix]
}

const endSuffix = ".ended"

// End returns the type of the alert that ends a condition of this kind.
func (k Kind) End() string {
	if k.end != "" {
		return k.end
	}
	return string(k.Code) + endSuffix
}

// Kinds lists all conditions, roughly the worst first.
var Kinds = []Kind{
	{
		Code: FleetDown, end: "fleet.up", Severity: Critical, Outage: true,
		Summary: "no region takes viewers",
		Advice:  "Repair the origin of the home region first, since the other relays pull from it.",
	},
	{
		Code: StoreDown, end: "store.up", Severity: Critical, Outage: true,
		Summary: "the control API's store takes no changes, so no new viewer gets in",
		Advice:  "Free space on the store's disk, or bring PostgreSQL back. If the store knows no accounts, restore a backup into it.",
	},
	{
		Code: RegionDown, end: "region.up", Severity: Critical, Outage: true,
		Summary: "a region takes no viewers",
		Advice:  "Repair its relays, the origin first, or add an edge if they are full.",
	},
	{
		Code: CertificateExpired, Severity: Critical, Outage: true,
		Summary: "a certificate has expired, so clients refuse to connect",
		Advice:  "Replace the certificate's files, or remove what keeps the ACME authority from renewing it. No restart is needed.",
	},
	{
		Code: ServerSilent, Severity: Critical, Outage: true,
		Summary: "moqmesh up itself has stopped answering, and with it the server's web port",
		Advice:  "Restart it, unless systemd's watchdog does so within a minute. Check whether the machine is short of memory.",
	},
	{
		Code: DiskFull, Severity: Critical,
		Summary: "a disk is full",
		Advice:  "Delete files or enlarge the disk. Until then recordings, usage and changes to the store can be lost.",
	},
	{
		Code: PartExiting, Severity: Critical,
		Summary: "a program keeps exiting",
		Advice:  "Remove the cause that its log names. moqmesh up keeps starting it.",
	},
	{
		Code: StorageUnreachable, Severity: Critical,
		Summary: "shared storage cannot be reached",
		Advice:  "Check that the bucket or PostgreSQL is running, that this machine reaches it, and that the credentials are still valid.",
	},
	{
		Code: RecordingMissing, end: "recording.resumed", Severity: Critical,
		Summary: "live streams should be recorded and are not",
		Advice:  "Start an archive, or read the log of the one that runs.",
	},
	{
		Code: RecordingStopped, Severity: Critical,
		Summary: "recording has stopped because the disk is nearly full",
		Advice:  "Delete files or recordings, enlarge the disk, or lower retention.min_free. Recording resumes by itself.",
	},
	{
		Code: RelayDown, end: "relay.up", Severity: Warning, Outage: true,
		Summary: "a relay is down",
		Advice:  "Check its machine, and that the relay and its agent are running.",
	},
	{
		Code: RelayUnreachable, Severity: Warning,
		Summary: "other relays cannot reach a relay that has joined",
		Advice:  "Open its port for UDP and TCP in every firewall, and check that its name leads to its machine.",
	},
	{
		Code: ServiceDown, end: "service.up", Severity: Warning, Outage: true,
		Summary: "an ingest, an archive, an HLS server or a transcoder is down",
		Advice:  "Start it, or read its log. If it is gone for good, run moqmesh fleet forget with its id.",
	},
	{
		Code: RelaySaturated, end: "relay.admitting", Severity: Warning, Outage: true,
		Summary: "a relay takes no new viewers",
		Advice:  "Add an edge to its region, or give it more CPU or memory.",
	},
	{
		Code: CertificateNotRenewed, Severity: Warning,
		Summary: "a certificate could not be obtained or renewed",
		Advice:  "Check that the name leads to this machine, that port 443 or 80 is open, and that the ACME authority can be reached. The order is repeated by itself.",
	},
	{
		Code: CertificateExpiring, Severity: Warning,
		Summary: "a certificate expires soon",
		Advice:  "Replace the certificate's files. No restart is needed.",
	},
	{
		Code: CertificateUnusable, Severity: Warning,
		Summary: "a certificate's files have changed and cannot be used",
		Advice:  "Put a certificate for the same names and its key into the files, and let the program read them. No restart is needed, and until then one would fail.",
	},
	{
		Code: NameLapsing, Severity: Warning,
		Summary: "the certificate of an earlier name has not been renewed, so links with that name will break",
		Advice:  "Point the name at this machine again. Or drop it: set earlier_names in up.toml to the names that you keep, or to [], and reload.",
	},
	{
		Code: CredentialExpiring, Severity: Warning,
		Summary: "a token or client certificate expires soon, or has expired",
		Advice:  "Issue a new one, and put it where the setting says.",
	},
	{
		Code: DiskFilling, Severity: Warning,
		Summary: "a disk will be full soon",
		Advice:  "Delete files, keep recordings for a shorter time, or enlarge the disk.",
	},
	{
		Code: DeletedEarly, Severity: Warning,
		Summary: "recordings are being deleted early to keep space free",
		Advice:  "Enlarge the disk, move recordings to a bucket, or keep them for a shorter time.",
	},
	{
		Code: UsageLost, Severity: Warning,
		Summary: "usage that was metered is missing from the bills",
		Advice:  "Allow for it in the invoices of this period. If a session log was deleted, raise session_log.keep, so that it outlasts an outage of the API.",
	},
	{
		Code: TranscodeMissing, Severity: Warning,
		Summary: "live streams should be transcoded, and no transcoder can take them",
		Advice:  "Start a transcoder, or add one if all are full. moqmesh up runs one if ffmpeg is installed. Until then viewers get only what encoders send.",
	},
	{
		Code: RestoreUnconfirmed, Severity: Critical,
		Summary: "keys, tokens or public streams do not work since a restore, because nothing says which were closed after the backup",
		Advice:  "Start the archive with the folder or bucket that it had. If that does not help, repeat the withdrawals that were made after the backup, and run moqmesh fleet confirm.",
	},
	{
		Code: Shortage, end: "shortage.ended", Severity: Warning,
		Summary: "a limit that accounts share has run out",
		Advice:  "Lower the limits of the account that had to give way, or give the part more memory.",
	},
	{
		Code: PartHung, Severity: Warning,
		Summary: "a program stopped answering and was replaced",
		Advice:  "Read its log, and check whether the machine is short of memory or its disk is stalling.",
	},
	{
		Code: ChannelUnusable, Severity: Warning,
		Summary: "a channel for alerts cannot be used",
		Advice:  "Correct its file or that file's permissions, reload, and run moqmesh fleet alert test.",
	},
	{
		Code: ServersOutOfStep, Severity: Warning,
		Summary: "the servers do not agree on their settings or keys",
		Advice:  "Give all servers the same up.toml, and reload each. If the detail names another cause, remove that.",
	},
	{
		Code: SettingsRefused, Severity: Warning,
		Summary: "changed settings were refused, so the previous ones still apply",
		Advice:  "Correct the file and reload. The next start would fail with it.",
	},
	{
		Code: PublisherGone, end: "publisher.back", Severity: Info,
		Summary: "the last publisher of an account has left",
		Advice:  "If the broadcast was not meant to end, check the encoder and its connection.",
	},
}

// Kind returns the description of a code. One that only a newer release knows is a warning.
func (c Code) Kind() Kind {
	if i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Code == c }); i >= 0 {
		return Kinds[i]
	}
	return Kind{
		Code: c, Severity: Warning,
		Summary: "a newer program reports " + string(c),
		Advice:  "Read that program's log, and upgrade the control API.",
	}
}

// OfAlert returns the kind of condition that an alert of a type begins or ends.
func OfAlert(alertType string) (k Kind, ends bool) {
	if i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.end != "" && k.end == alertType }); i >= 0 {
		return Kinds[i], true
	}
	code, ends := strings.CutSuffix(alertType, endSuffix)
	if ends && !strings.Contains(code, ".") { // a newer release may have a code such as lease.ended
		code, ends = alertType, false
	}
	return Code(code).Kind(), ends
}

// Tracked reports whether the control API follows conditions of this kind by rules of their own, which also name the alert
// that ends them. Any other kind lasts for as long as it is reported.
func (k Kind) Tracked() bool { return k.end != "" }
