package fleet

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
)

// Channel is where alerts go, and which of them.
type Channel struct {
	Name       string
	URLFile    string // its first line is the URL of a webhook
	Format     string // json, discord or slack
	SecretFile string // of the secret that signs JSON; "" = not signed
	// Severity is the least of the alerts that it gets. Types, Regions and Accounts narrow them down further; empty = all.
	// An alert that is about no region or account gets past neither of these two.
	Severity Severity
	Types    []AlertType // "relay.*" stands for all that begin with "relay."
	Regions  []string
	Accounts []string
	Remind   time.Duration // interval of reminders of what goes on; 0 = none
}

// Severity is how urgent an alert is. That something is over is as urgent as that it began.
type Severity string

// The severities.
const (
	Info     Severity = "info"     // broadcasts come and go
	Warning  Severity = "warning"  // a relay fails or is full, and others serve
	Critical Severity = "critical" // viewers or publishers are turned away, or recordings are lost
)

// severities are in rising order.
var severities = []Severity{Info, Warning, Critical}

// Severity returns how urgent the alert is.
func (a Alert) Severity() Severity {
	kind := a.Kind()
	if kind.Code == condition.RelayDown && a.Role == Origin { // its region is down, too
		return Critical
	}
	return Severity(kind.Severity)
}

// Takes reports whether the channel gets an alert.
func (c Channel) Takes(a Alert) bool {
	among := func(list []string, name string) bool { return len(list) == 0 || slices.Contains(list, name) }
	return slices.Index(severities, a.Severity()) >= slices.Index(severities, c.Severity) && among(c.Regions, a.Region) && among(c.Accounts, a.Scope) &&
		(len(c.Types) == 0 || slices.ContainsFunc(c.Types, func(t AlertType) bool { return t.covers(a.Type) }))
}

// covers reports whether a type, which may end in ".*", includes another one.
func (t AlertType) covers(other AlertType) bool {
	group, all := strings.CutSuffix(string(t), "*")
	return t == other || all && strings.HasPrefix(string(other), group)
}

// maxChannels limits the channels of a file.
const maxChannels = 100

func (p *parser) channels(f fields) {
	list, _ := p.list(f, "", "alerts")
	if len(list) > maxChannels {
		p.add(f.at("alerts"), "alerts has %d channels, at most %d", len(list), maxChannels)
		return
	}
	for _, v := range list {
		if f, ok := p.fields(v, "a channel of alerts", "name", "url_file", "format", "secret_file", "severity", "types", "regions", "accounts", "remind_s"); ok {
			p.file.Channels = append(p.file.Channels, p.channel(f))
		}
	}
}

func (p *parser) channel(f fields) Channel {
	const of = "a channel of alerts"
	c := Channel{Name: p.text(f, of, "name", "")}
	what := "alerts " + cmp.Or(c.Name, "without a name")
	switch {
	case c.Name == "":
		p.add(f.start, "%s: no name", of)
	case p.seen["channel "+c.Name]:
		p.add(f.at("name"), "%.80s: twice", what)
	}
	p.seen["channel "+c.Name] = true
	if c.URLFile = p.text(f, what, "url_file", ""); c.URLFile == "" {
		p.add(f.at("url_file"), "%.80s: no url_file", what)
	}
	c.Format = p.choice(f, what, "format", "json", "discord", "slack")
	c.SecretFile = p.text(f, what, "secret_file", "")
	if c.SecretFile != "" && c.Format != "json" {
		p.add(f.at("secret_file"), "%.80s: secret_file signs only the format json", what)
	}
	c.Severity = Severity(p.choice(f, what, "severity", string(Info), string(Warning), string(Critical)))
	for _, t := range p.texts(f, what, "types", func(t string) bool {
		return slices.ContainsFunc(AlertTypes, func(known AlertType) bool { return AlertType(keyword(t)).covers(known) })
	}) {
		c.Types = append(c.Types, AlertType(keyword(t)))
	}
	c.Regions = p.texts(f, what, "regions", func(id string) bool { return p.seen["region "+id] })
	c.Accounts = p.texts(f, what, "accounts", func(scope string) bool { return strings.HasPrefix(scope, "tn_") })
	c.Remind = time.Duration(p.integer(f, what, "remind_s", 0, 60, 7*24*3600)) * time.Second
	return c
}

// keyword is one of our own words, however it was typed.
func keyword(s string) string { return strings.ToLower(strings.TrimSpace(s)) }

// choice reads one of several texts; the first is the default.
func (p *parser) choice(f fields, of, key string, known ...string) string {
	s := keyword(p.text(f, of, key, known[0]))
	if f.is(key, isString) && !slices.Contains(known, s) {
		p.add(f.at(key), "%.80s: %s is %.64q, not one of %s", of, key, s, strings.Join(known, ", "))
	}
	return s
}

// texts reads a list of texts that have to be valid.
func (p *parser) texts(f fields, of, key string, valid func(string) bool) (all []string) {
	list, _ := p.list(f, of, key)
	for _, v := range list {
		s, ok := v.scalar.(string)
		switch {
		case !ok:
			p.wrong(v, name(of, key), isString)
		case !valid(s):
			p.add(v.at, "%.80s: %s has %.64q, which does not exist", of, key, s)
		default:
			all = append(all, s)
		}
	}
	return all
}
