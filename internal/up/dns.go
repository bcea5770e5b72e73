package up

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs/acme"
	"github.com/moqmesh/moqmesh/internal/up/parts"
)

const (
	lookupTimeout = 5 * time.Second
	probeTimeout  = 2 * time.Second
)

// lookUp returns the addresses of a public name.
func lookUp(ctx context.Context, name string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupHost(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("%s was not found in DNS: add an A or AAAA record with the public address of this machine", name)
	}
	return addrs, nil
}

// nameCheck finds out whether a name leads to the front, as an ACME authority would reach it: it sends a nonce there, which
// the front watches for. It checks one name at a time.
type nameCheck struct {
	port    int  // the TCP port to dial
	proxied bool // whether a proxy has to pass an HTTP request on; otherwise TLS has to reach the front

	nonce   string
	arrived chan struct{}
}

func newNameCheck(s Settings) *nameCheck {
	c := &nameCheck{port: s.dialled().web, proxied: s.behindProxy(), nonce: parts.NewKey(""), arrived: make(chan struct{}, 1)}
	if c.proxied {
		c.port = 80 // RFC 8555, section 8.3
	}
	return c
}

func (c *nameCheck) arrive() {
	select {
	case c.arrived <- struct{}{}:
	default:
	}
}

// watchHello is called with each TLS hello at the front.
func (c *nameCheck) watchHello(hello *tls.ClientHelloInfo) {
	if slices.Contains(hello.SupportedProtos, c.nonce) {
		c.arrive()
	}
}

// watchRequests wraps the front's handler.
func (c *nameCheck) watchRequests(next http.Handler) http.Handler {
	path := acme.ChallengePath + c.nonce
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == path {
			c.arrive()
		}
		next.ServeHTTP(w, r)
	})
}

// run returns an error if the name does not lead to the front. A doubt means that this cannot be told from here, as behind a NAT
// that does not loop connections back.
func (c *nameCheck) run(ctx context.Context, name string) (doubt, err error) {
	addrs, err := lookUp(ctx, name)
	if err != nil {
		return nil, err
	}
	where, address := name+" points to "+strings.Join(addrs, ", "), net.JoinHostPort(name, strconv.Itoa(c.port))
	if addrs[0] == name {
		where = "The name is " + name
	}
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", address)
	if c.proxied && errors.Is(err, syscall.ECONNREFUSED) && slices.ContainsFunc(addrs, isOwnAddress) {
		return nil, fmt.Errorf("%s, where nothing listens on TCP port %d: start the proxy", where, c.port)
	}
	if err != nil {
		return fmt.Errorf("%s, whose TCP port %d cannot be reached from here. That is normal behind a NAT; otherwise check the address and the firewall", where, c.port), nil
	}
	defer func() { _ = conn.Close() }()
	select {
	case <-c.arrived: // late, from an earlier check
	default:
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if c.proxied {
		c.request(ctx, strings.TrimSuffix(address, ":80"))
	} else { // a TLS hello, so that a load balancer which routes by server name passes it on
		_ = tls.Client(conn, &tls.Config{ServerName: name, NextProtos: []string{c.nonce}}).HandshakeContext(ctx) // it always fails
	}
	switch {
	case len(c.arrived) > 0:
		return nil, nil
	case c.proxied:
		return nil, fmt.Errorf("%s, where TCP port %d does not pass %s on to this server: have the proxy forward that path", where, c.port, acme.ChallengePath)
	}
	return nil, fmt.Errorf("%s, where another server answers on TCP port %d: point the DNS record at this machine or, if that is your proxy, set http_listen", where, c.port)
}

// request asks a host for the nonce. Like Let's Encrypt, it follows redirects to HTTPS and accepts any certificate there.
func (c *nameCheck) request(ctx context.Context, host string) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+host+acme.ChallengePath+c.nonce, nil)
	if err != nil {
		return
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	if res, err := client.Do(req); err == nil {
		_ = res.Body.Close() // only the arrival counts
	}
}

// isOwnAddress reports whether this machine has an IP address.
func isOwnAddress(ip string) bool {
	socket, err := net.ListenPacket("udp", net.JoinHostPort(ip, "0"))
	return err == nil && socket.Close() == nil
}

// precheck returns the function that holds the first order for a name back while the name is known to lead elsewhere: after a
// refused order the next one waits for half an hour. Nothing is said about earlier names, which may be gone for good.
func (m *machine) precheck(check *nameCheck) func(context.Context, string) error {
	said, earlier := make(map[string]string), m.EarlierNames
	return func(ctx context.Context, name string) error {
		doubt, err := check.run(ctx, name)
		notice := fmt.Sprintf("Requesting a certificate for %s.", name)
		if err != nil {
			notice = fmt.Sprintf("%v. The certificate will be requested as soon as that is done.", err)
		} else if doubt != nil {
			notice = fmt.Sprintf("%v.\n%s", doubt, notice)
		}
		if notice != said[name] && ctx.Err() == nil && !slices.Contains(earlier, name) {
			said[name] = notice
			m.say("%s", notice)
		}
		return err
	}
}
