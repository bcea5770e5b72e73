package democmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/demo"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// demoNetwork reads the address at which other devices reach the demo; without a port any will do.
func demoNetwork(f *cli.FlagSet, text string) (at netip.AddrPort, err error) {
	host, port := text, "0"
	if addr, err := netip.ParseAddr(text); err != nil || addr.Zone() != "" { // a port follows
		if host, port, err = net.SplitHostPort(text); err != nil {
			return at, f.UsageErrorf("--listen: found %q, want an address of this machine such as 192.168.1.20 or 192.168.1.20:8443, or 0.0.0.0", text)
		}
	}
	at, err = netip.ParseAddrPort(net.JoinHostPort(cmp.Or(host, "0.0.0.0"), port))
	if err != nil || at.Addr().Zone() != "" {
		return at, f.UsageErrorf("--listen: found %q, want an address of this machine such as 192.168.1.20 or 192.168.1.20:8443, or 0.0.0.0", text)
	}
	if !at.Addr().IsUnspecified() {
		return at, nil
	}
	addr, err := demo.NetworkAddr()
	if err != nil {
		return at, errors.New("--listen: " + err.Error() + "; name one, as in --listen 192.168.1.20")
	}
	return netip.AddrPortFrom(addr, at.Port()), nil
}

// openPage opens the port of the page on this machine and, unless that is the zero value, the one for other devices.
func (d *demoRun) openPage(page string, network netip.AddrPort) error {
	addrs := []string{page}
	if network.IsValid() {
		addrs = append(addrs, network.String())
	}
	for _, addr := range addrs {
		ln, err := net.Listen("tcp", addr)
		if errors.Is(err, syscall.EADDRNOTAVAIL) {
			host, _, _ := net.SplitHostPort(addr)
			return fmt.Errorf("%s is no address of this machine", host)
		}
		if err != nil {
			return err
		}
		d.doors = append(d.doors, ln)
	}
	return nil
}

func (d *demoRun) close() {
	for _, ln := range d.doors {
		ln.Close()
	}
	d.closeLinks()
}

// address is the URL of the page: for everybody who can open it, or for this machine.
func (d *demoRun) address(everybody bool) string {
	if everybody && len(d.doors) > 1 {
		return "https://" + d.doors[1].Addr().String() + "/"
	}
	return "http://" + d.doors[0].Addr().String() + "/"
}

// servePage serves the page until ctx ends.
func (d *demoRun) servePage(ctx context.Context, stream string) error {
	cert, err := tls.LoadX509KeyPair(d.file(state.Certificate), d.file(state.Certificate))
	if err != nil {
		return err
	}
	pages, ctx := errgroup.WithContext(ctx)
	for _, ln := range d.doors {
		pages.Go(func() error { return d.page(stream).Serve(ctx, demo.WithTLS(ln, cert)) })
	}
	return pages.Wait()
}

// page is what a browser shows. All that it asks by HTTP is answered at its own address.
func (d *demoRun) page(stream string) demo.Page {
	api := "http://" + d.api
	p := demo.Page{
		API: "/", Stream: stream, Camera: d.camera, Kill: d.kill, Mesh: &d.mesh, WebSockets: make(map[string]string),
		Links: []demo.Link{{Text: "Status", URL: "/status"}, {Text: "The film as HLS", URL: "/" + d.hlsPath(), Note: "for a television, VLC or ffplay: " + d.address(true) + d.hlsPath()}},
		Behind: map[string]string{
			"/v1/": api + "/v1/", "/status": api + "/status", "/operator": api + "/operator", "/operator/": api + "/operator/",
			"/hls/": "http://" + d.hls.Listen + "/",
		},
	}
	for _, r := range d.relays {
		at := "/relays/" + r.Name
		p.Behind[at+"/routes"] = "http://" + r.Internal + "/routes"
		p.Links = append(p.Links, demo.Link{Text: "Routes of " + r.Name, URL: at + "/routes"})
		p.Behind[at+"/"] = "http://" + r.Listen + "/" // viewers use the edges, a camera an origin
		p.WebSockets["https://"+r.Listen] = at
		p.Connect = append(p.Connect, "https://"+r.Listen)
	}
	p.Links = append(p.Links, demo.Link{Text: "Operator", URL: "/operator", Note: "asks for a password: cat " + d.file(state.OperatorKey)})
	return p
}

// kill kills a relay; it starts again by itself.
func (d *demoRun) kill(relay string) error {
	for _, r := range d.relays {
		if r.Name != relay {
			continue
		}
		select {
		case r.kill <- struct{}{}:
			return nil
		default:
			return fmt.Errorf("%s is not running", relay)
		}
	}
	return errors.New("there is no such relay")
}
