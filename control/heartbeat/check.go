package heartbeat

import (
	"cmp"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// check returns the first field that is out of range.
func (b *Beat) check() error {
	if b.Node == "" {
		return missing("node")
	}
	if b.Seq == 0 {
		return fmt.Errorf("field %q counts from 1", "seq")
	}
	return cmp.Or(
		length("node", b.Node, MaxNode),
		length("instance", b.Instance, MaxName),
		length("relay_id", b.RelayID, MaxName),
		length("relay_url", b.RelayURL, MaxURL),
		length("relay_trouble", b.RelayTrouble, MaxText),
		length("relay_cert_sha256", b.RelayCertSHA256, MaxName),
		length("relay_certificate", b.RelayCertificate, MaxText),
		certNames(b.RelayCertNames),
		length("relay_refuses", b.RelayRefuses, MaxText),
		count("relay_links", b.RelayLinks),
		length("scope_trouble", b.ScopeTrouble, MaxText),
		length("agent_version", b.AgentVersion, MaxName),
		notNegative("sessions", float64(b.Sessions)),
		notNegative("send_mbps", b.SendMbps),
		share("cpu", b.CPU),
		share("mem", b.Mem),
		b.Admission.check(),
		checkLinks(b.Links),
		checkPublishers(b.Publishers),
		b.Live.check(),
		ids("closed", b.Closed),
		checkShortages(b.Shortages),
		checkRoundTrips(b.RoundTrips),
		b.Health.Check(),
	)
}

func checkRoundTrips(byURL map[string]float64) error {
	const field = "round_trips_ms"
	if len(byURL) > apitypes.MaxRoundTrips {
		return fmt.Errorf("field %q holds more than %d entries", field, apitypes.MaxRoundTrips)
	}
	for url, ms := range byURL {
		if err := cmp.Or(length(field, url, MaxURL), notNegative(field, ms)); err != nil {
			return err
		}
	}
	return nil
}

func checkShortages(all []apitypes.Shortage) error {
	if len(all) > apitypes.MaxShortages {
		return fmt.Errorf("field %q holds more than %d entries", "shortages", apitypes.MaxShortages)
	}
	for _, s := range all {
		err := cmp.Or(length("shortages.resource", s.Resource, apitypes.MaxResource), length("shortages.scope", s.Scope, apitypes.MaxShortageScope))
		if err != nil {
			return err
		}
	}
	return nil
}

func certNames(names []string) error {
	const field = "relay_cert_names"
	if len(names) > MaxCertNames {
		return fmt.Errorf("field %q holds more than %d names", field, MaxCertNames)
	}
	for _, name := range names {
		if err := length(field, name, MaxHost); err != nil {
			return err
		}
	}
	return nil
}

func (a *Admission) check() error {
	if a == nil {
		return nil
	}
	return cmp.Or(share("admission.busy", &a.Busy), notNegative("admission.since_s", a.SinceS))
}

func checkLinks(all []PeerLink) error {
	if len(all) > MaxLinks {
		return fmt.Errorf("field %q holds more than %d links", "links", MaxLinks)
	}
	for _, l := range all {
		if err := cmp.Or(length("links.url", l.URL, MaxURL), notNegative("links.rtt_ms", l.RTTms), share("links.mbps", l.Mbps), share("links.loss", l.Loss),
			notNegative("links.back_mbps", l.BackMbps)); err != nil {
			return err
		}
	}
	return nil
}

func (l *Live) check() error {
	if l == nil {
		return nil
	}
	if l.Base == 0 && len(l.Removed) > 0 {
		return fmt.Errorf("field %q beside a whole list", "live.removed")
	}
	return cmp.Or(ids("live.added", l.Added), ids("live.removed", l.Removed))
}

func checkPublishers(counts map[string]int) error {
	if len(counts) > MaxScopes {
		return fmt.Errorf("field %q holds more than %d scopes", "publishers", MaxScopes)
	}
	for scope, n := range counts {
		if err := cmp.Or(length("publishers", scope, MaxScope), notNegative("publishers", float64(n))); err != nil {
			return err
		}
	}
	return nil
}

func ids(field string, list []string) error {
	if len(list) > MaxIDs {
		return fmt.Errorf("field %q holds more than %d ids", field, MaxIDs)
	}
	for _, id := range list {
		if id == "" {
			return fmt.Errorf("field %q holds an empty id", field)
		}
		if err := length(field, id, MaxID); err != nil {
			return err
		}
	}
	return nil
}

func length(field, s string, limit int) error {
	if len(s) > limit {
		return fmt.Errorf("field %q longer than %d bytes", field, limit)
	}
	return nil
}

func notNegative(field string, v float64) error {
	if v < 0 {
		return fmt.Errorf("field %q negative", field)
	}
	return nil
}

func count(field string, n *int) error {
	if n == nil {
		return nil
	}
	return notNegative(field, float64(*n))
}

func share(field string, v *float64) error {
	if v == nil {
		return nil
	}
	return notNegative(field, *v)
}

// clamp limits shares to 1, the rate to MaxMbps, and round trips to a minute.
func (b *Beat) clamp() {
	for url, ms := range b.RoundTrips {
		b.RoundTrips[url] = min(ms, apitypes.MaxRoundTripMS)
	}
	b.SendMbps = min(b.SendMbps, MaxMbps)
	for _, v := range []*float64{b.CPU, b.Mem} {
		if v != nil {
			*v = min(*v, 1)
		}
	}
	if b.Admission != nil {
		b.Admission.Busy = min(b.Admission.Busy, 1)
	}
}
