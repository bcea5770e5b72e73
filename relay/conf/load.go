package conf

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/build"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/hostcheck"
	"github.com/moqmesh/moqmesh/internal/logging"
	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/text"
)

// Report tells where the values of a configuration came from, and what is
// worth a warning.
type Report = config.Report

// Build is the version that --version prints. The release build sets it; otherwise it is what the Go tool
// noted, such as by "go install …@VERSION".
var Build = "devel"

func init() {
	if Build == "devel" {
		Build = build.Read().Version
	}
}

const example = `For this machine, open to everybody, with its page at http://127.0.0.1:4443/:

  moqmesh-relay --listen 127.0.0.1:4443 --listen-tls-generate localhost \
    --web-http-listen 127.0.0.1:4443 --auth-public '**'

From a file, which "moqmesh check" validates:

  moqmesh-relay relay.toml`

func schema() *config.Schema[Relay] {
	documented := Default()
	documented.QUIC.MTUDiscovery = true // so that all builds have the same help; settle applies this build's default
	return config.New(documented, config.Options{
		Program: "moqmesh-relay", Version: Build, Prefix: "MOQ_",
		Summary:     "moqmesh-relay is a Media over QUIC relay.",
		Example:     example,
		Aliases:     slices.Concat(released, renamed),
		Unsupported: slices.Concat(unsupported, unsupportedToday),
		Words:       words,
	})
}

// Load merges the command line (without the program's name), the environment
// and the file that the command line names, and validates the result. It
// reads nothing by itself: env and readFile are usually [os.LookupEnv] and
// [config.ReadFile].
//
// The error holds every problem of every source, each with its place, or is a
// [*config.Stop] when the command line asks for an answer; [config.Exit]
// handles both. The report is valid in either case.
func Load(args []string, env func(string) (string, bool), readFile func(string) ([]byte, error)) (Relay, Report, error) {
	r, rep, err := schema().Load(config.Sources{Args: args, Env: env, ReadFile: readFile}, validate)
	return r, *rep, err
}

func validate(r *Relay, rep *Report) config.Problems {
	settle(r, rep)
	return r.problems()
}

// Settings describes the configuration to the programs of this module.
func Settings() service.Settings[Relay] {
	return service.Settings[Relay]{
		Schema: schema(), Validate: validate, Check: checkFiles, Advice: rsaCertificates,
		Logging: func(r Relay) logging.Config { return r.Log },
		Warnings: func(r Relay) config.Problems {
			token := expiry.TokenFile("cluster.token", r.Cluster.Token)
			return append(EndedCertificates(r, time.Now()), expiry.Expired(token)...)
		},
		Demand:  func(r Relay) hostcheck.Demand { return hostcheck.Demand{Sessions: r.Limits.Sessions, GSO: r.QUIC.GSO} },
		URLHint: func(string) string { return "give another relay as --cluster-connect URL" },
	}
}

// CheckMain is "moqmesh check" for the file of a relay: args are the words after "check". It prints
// every problem and returns the exit status.
func CheckMain(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	return service.Check(ctx, args, stdout, stderr, Settings())
}

// clearShare of admission.busy is admission.clear, unless that is given or lower.
const clearShare = 0.825

// hosts are names of hosts, each by itself: a text in a file may hold several.
func hosts(written []string) (each []string) {
	for _, s := range written {
		for name := range strings.SplitSeq(s, ",") {
			if name = text.Trim(name); name != "" {
				each = append(each, name)
			}
		}
	}
	return each
}

// settle applies the defaults that depend on other settings.
func settle(r *Relay, rep *Report) {
	r.Listen.TLS.Generate, r.Listen.TLS.ACME, r.Auth.Domains = hosts(r.Listen.TLS.Generate), hosts(r.Listen.TLS.ACME), hosts(r.Auth.Domains)
	if tcp := &r.Listen.TCP; tcp.TLS == tlsOnBind && tcp.Bind != "" {
		*tcp = ListenTCP{TLS: tcp.Bind}
	}
	dropLacking(&r.Listen.Version, "listen.version", rep)
	dropLacking(&r.Connect.Version, "connect.version", rep)
	if _, chosen := rep.Origins["quic.keep_alive"]; !chosen && r.QUIC.IdleTimeout > 0 && r.QUIC.KeepAlive >= r.QUIC.IdleTimeout {
		r.QUIC.KeepAlive = r.QUIC.IdleTimeout * 3 / 10 // as the defaults are to each other
	}
	_, chosen := rep.Origins["listen.bind"]
	if !chosen && (r.Listen.TCP != ListenTCP{} || r.Listen.Unix.Bind != "") {
		r.Listen.Bind = ""
	}
	if _, chosen := rep.Origins["quic.mtu_discovery"]; !chosen {
		r.QUIC.MTUDiscovery = Default().QUIC.MTUDiscovery
	}
	if _, chosen := rep.Origins["admission.clear"]; !chosen {
		r.Admission.Clear = min(r.Admission.Clear, r.Admission.Busy*clearShare)
	}
}

// Change is a setting that differs between two configurations.
type Change = config.Change

// Changes lists what differs between a running configuration and a new one,
// in the order of the documentation. A change that is not Live waits for a
// restart; the others may be applied without touching it.
func Changes(running, next Relay) []Change { return schema().Changes(running, next) }

// Strays are variables that look like misspelt settings.
func Strays(environ []string) config.Problems { return schema().Strays(environ) }

// Keys describes every setting, for documentation.
func Keys() []config.Key { return schema().Keys() }
