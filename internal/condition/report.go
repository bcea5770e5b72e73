package condition

import (
	"fmt"
	"regexp"
	"time"
)

// Limits of a [Report]. Those of texts are in bytes.
const (
	MaxConditions = 32
	MaxDisks      = 4
	MaxKey        = 100
	MaxDetail     = 500
)

// Condition is something that is wrong at one part.
type Condition struct {
	Code Code `json:"code" pattern:"^[a-z_]{1,30}\\.[a-z_]{1,30}$" doc:"such as disk.filling"`
	// Key tells the conditions of one part with the same code apart. It stays the same for as long as one lasts.
	Key    string `json:"key,omitempty" maxLength:"100" doc:"which certificate, disk, program or channel"`
	Detail string `json:"detail,omitempty" maxLength:"500" doc:"figures or the error, for people"`

	_ struct{} `additionalProperties:"true"` // a newer part may say more
}

// Disk is the space on a file system that a part writes to.
type Disk struct {
	Key  string `json:"key" maxLength:"100" doc:"what the part keeps there"`
	Free uint64 `json:"free_bytes"`
	Size uint64 `json:"size_bytes"`

	_ struct{} `additionalProperties:"true"` // a newer part may say more
}

// Space describes the free space, such as "1.5 GiB of 40.0 GiB free".
func (d Disk) Space() string { return formatBytes(d.Free) + " of " + formatBytes(d.Size) + " free" }

func formatBytes(bytes uint64) string {
	value, units := float64(bytes)/1024, "KMGTPE"
	for ; value >= 1024; value /= 1024 {
		units = units[1:]
	}
	return fmt.Sprintf("%.1f %ciB", value, units[0])
}

// Report is what a part says about its own health. It is part of heartbeats and of the reports of services.
type Report struct {
	Conditions     []Condition `json:"conditions,omitempty" maxItems:"32" doc:"what is wrong at the part now"`
	Disks          []Disk      `json:"disks,omitempty" maxItems:"4" doc:"the file systems that it writes to"`
	CertificateEnd time.Time   `json:"certificate_end,omitzero" required:"false" doc:"when the first of its server certificates expires"`
}

var codePattern = regexp.MustCompile(`^[a-z_]{1,30}\.[a-z_]{1,30}$`)

// Check returns an error that names the first field which is beyond its limit.
func (r Report) Check() error {
	if len(r.Conditions) > MaxConditions {
		return fmt.Errorf("field %q holds more than %d entries", "conditions", MaxConditions)
	}
	if len(r.Disks) > MaxDisks {
		return fmt.Errorf("field %q holds more than %d entries", "disks", MaxDisks)
	}
	for _, c := range r.Conditions {
		switch {
		case !codePattern.MatchString(string(c.Code)):
			return fmt.Errorf("field %q is not a code such as %s", "conditions.code", DiskFilling)
		case len(c.Key) > MaxKey:
			return fmt.Errorf("field %q longer than %d bytes", "conditions.key", MaxKey)
		case len(c.Detail) > MaxDetail:
			return fmt.Errorf("field %q longer than %d bytes", "conditions.detail", MaxDetail)
		}
	}
	for _, d := range r.Disks {
		if len(d.Key) > MaxKey {
			return fmt.Errorf("field %q longer than %d bytes", "disks.key", MaxKey)
		}
	}
	return nil
}

// Outage reports whether a condition keeps the part from serving.
func (r Report) Outage() bool {
	for _, c := range r.Conditions {
		if c.Code.Kind().Outage {
			return true
		}
	}
	return false
}

// Join returns a report with the contents of both, within the limits. Those of r come first.
func (r Report) Join(other Report) Report {
	joined := Report{
		Conditions:     joinUpTo(MaxConditions, r.Conditions, other.Conditions),
		Disks:          joinUpTo(MaxDisks, r.Disks, other.Disks),
		CertificateEnd: r.CertificateEnd,
	}
	if end := other.CertificateEnd; !end.IsZero() && (r.CertificateEnd.IsZero() || end.Before(r.CertificateEnd)) {
		joined.CertificateEnd = end
	}
	return joined
}

func joinUpTo[T any](limit int, first, second []T) (all []T) {
	all = append(append(all, first...), second...)
	return all[:min(len(all), limit)]
}
