package alert

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// refusal is a response other than success.
type refusal struct {
	status int
	final  bool          // retrying does not help
	after  time.Duration // from Retry-After; 0 = absent
}

func (r *refusal) Error() string {
	return fmt.Sprintf("the webhook answered %d %s", r.status, http.StatusText(r.status))
}

// post makes one attempt. The signature contains the current time, because receivers reject old ones.
func (c *Channel) post(ctx context.Context, m message) error {
	body, err := encode(c.cfg.Format, m.Alert)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.cfg.URL, bytes.NewReader(body))
	if err != nil {
		return c.scrub(err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "moqmesh-control")
	if c.cfg.Format == JSON {
		sign(req.Header, c.cfg.Secret, m.id, time.Now(), body)
	}
	resp, err := c.client.Do(req)
	if err != nil {
		return c.scrub(err)
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 64<<10)) // so that the connection can be reused
	switch code := resp.StatusCode; {
	case code/100 == 2:
		return nil
	case code/100 == 5, code == http.StatusTooManyRequests, code == http.StatusRequestTimeout:
		return &refusal{status: code, after: retryAfter(resp.Header.Get("Retry-After"), time.Now())}
	default:
		return &refusal{status: code, final: true}
	}
}

// retryAfter reads seconds, possibly fractional as sent by Discord, or a date.
func retryAfter(value string, now time.Time) time.Duration {
	if s, err := strconv.ParseFloat(value, 64); err == nil {
		return time.Duration(max(0, min(s, longestAsk.Seconds())) * float64(time.Second))
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, at.Sub(now))
	}
	return 0
}

// scrub removes the webhook's URL and all its parts from an error.
func (c *Channel) scrub(err error) error {
	if outer, ok := errors.AsType[*url.Error](err); ok {
		err = outer.Err
	}
	text := err.Error()
	for _, secret := range []string{c.cfg.URL, c.target.String(), c.target.RequestURI(), c.target.Host, c.target.Hostname()} {
		if len(secret) > 1 { // not "/"
			text = strings.ReplaceAll(text, secret, "(webhook)")
		}
	}
	return errors.New(text)
}

// sign sets the headers of Standard Webhooks: the message id, which is the same for all attempts, the time of this
// attempt, and with a secret the signature of both and the body.
func sign(h http.Header, secret []byte, id string, now time.Time, body []byte) {
	stamp := strconv.FormatInt(now.Unix(), 10)
	h.Set("Webhook-Id", id)
	h.Set("Webhook-Timestamp", stamp)
	if len(secret) == 0 {
		return
	}
	mac := hmac.New(sha256.New, secret)
	fmt.Fprintf(mac, "%s.%s.%s", id, stamp, body)
	h.Set("Webhook-Signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
}
