package mediacmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/moq/client"
)

// renewalAbout is what the help of commands that renew their token says about that.
const renewalAbout = `To outlast a token, give --jwt-file and replace the file in time, or --renew-at.
`

// addRenewal adds the flags that say where new tokens come from.
func (c *Connection) addRenewal() {
	c.flags.StringVar(&c.jwtFile, "jwt-file", "", "`FILE` with the token, which is read again before the token expires")
	c.flags.StringVar(&c.renewAt, "renew-at", "", "`URL` of the control API, at which the token is renewed before it expires")
}

// configureRenewal sets cfg.Renew if a flag asks for it. With --jwt-file it reads the first token.
func (c *Connection) configureRenewal(cfg *client.Config) (err error) {
	switch {
	case c.jwtFile != "" && c.jwt != "":
		return c.flags.UsageErrorf("--jwt and --jwt-file exclude each other")
	case c.jwtFile != "":
		cfg.Renew = func(context.Context, string) (string, error) { return readToken(c.jwtFile) }
		c.jwt, err = readToken(c.jwtFile)
		if err != nil {
			return err
		}
	}
	if c.renewAt == "" {
		return nil
	}
	base, err := url.Parse(c.renewAt)
	if err != nil || base.Host == "" || base.Scheme != "https" && base.Scheme != "http" {
		return c.flags.UsageErrorf("--renew-at: want a URL that begins with https:// or http://")
	}
	if target, err := c.Target(); err == nil && !hasToken(target) {
		return c.flags.UsageErrorf("--renew-at needs a token to start with")
	}
	cfg.Renew = (&apiRenewer{base: base, log: cfg.Log}).renew
	return nil
}

func hasToken(target string) bool {
	u, err := url.Parse(target)
	return err == nil && u.Query().Get("jwt") != ""
}

func readToken(file string) (string, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("--jwt-file: %w", err)
	}
	token := text.Trim(string(content))
	if token == "" {
		return "", fmt.Errorf("--jwt-file: %s is empty", file)
	}
	return token, nil
}

// apiRenewer gets new tokens from the control API.
type apiRenewer struct {
	base *url.URL
	log  *slog.Logger
	done bool // the API will not issue a token that lasts longer
}

// renew is a [client.Config.Renew].
func (a *apiRenewer) renew(ctx context.Context, current string) (string, error) {
	if a.done {
		return current, nil
	}
	var answer struct {
		Token     string `json:"token"`
		ExpiresAt int64  `json:"expires_at"`
		EndsAt    int64  `json:"ends_at"`
	}
	api := controlapi.Client{Base: a.base, Key: current, SafeRedirects: true}
	_, err := api.Ask(ctx, http.MethodPost, "/v1/tokens/refresh", "", &answer)
	if problem, ok := errors.AsType[controlapi.Problem](err); ok && refusesRenewal(problem.Status) {
		a.done = true
		a.log.Warn("the control API does not renew the token", "status", problem.Status, "err", err)
		return current, nil
	}
	if err != nil {
		return "", err
	}
	a.done = answer.EndsAt != 0 && answer.ExpiresAt >= answer.EndsAt
	return answer.Token, nil
}

// refusesRenewal reports whether a status means that the token is invalid, or its seat or stream is gone.
func refusesRenewal(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusForbidden || status == http.StatusNotFound || status == http.StatusGone
}
