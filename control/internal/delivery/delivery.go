// Package delivery posts a message to a webhook, signed according to Standard Webhooks, and says when to try again. The
// operator's alerts and the events of accounts both use it.
package delivery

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

	"github.com/moqmesh/moqmesh/internal/backoff"
)

// Retries of a delivery.
const (
	// RetryFor is the age up to which a message is tried again, however it fails.
	RetryFor = 24 * time.Hour
	// quickTries are the attempts that even an older message gets, at most lastWait apart. They take about a quarter of an hour.
	quickTries = 20
	firstWait  = time.Second
	lastWait   = time.Minute
	slowWait   = 5 * time.Minute // between later attempts
	longestAsk = time.Hour       // longest wait that Retry-After may request
	timeout    = 10 * time.Second
)

// NewClient returns a client that limits the time of an attempt and follows no redirect.
func NewClient(transport http.RoundTripper) *http.Client {
	return &http.Client{
		Transport: transport, Timeout: timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Message is a JSON document for a webhook.
type Message struct {
	URL    string
	ID     string // "" = no headers of Standard Webhooks
	Secret []byte // empty = not signed
	Body   []byte
}

// Pause returns how long to wait after a number of attempts, the last of which failed with err. age is that of the
// message. again is false if it is to be given up.
func Pause(tries int, age time.Duration, err error) (pause time.Duration, again bool) {
	refused, _ := errors.AsType[*refusal](err)
	switch {
	case refused != nil && refused.status == http.StatusGone, tries >= quickTries && age >= RetryFor:
		return 0, false
	case refused != nil && refused.after > 0:
		return min(refused.after, longestAsk), true
	case tries >= quickTries:
		return slowWait, true
	}
	return backoff.After(tries, firstWait, lastWait), true
}

// Answered reports whether an error is a response of the webhook.
func Answered(err error) bool { return errors.As(err, new(*refusal)) }

// refusal is a response other than success.
type refusal struct {
	status int
	after  time.Duration // from Retry-After; 0 = absent
}

func (r *refusal) Error() string {
	return fmt.Sprintf("the webhook answered %d %s", r.status, http.StatusText(r.status))
}

// Post makes one attempt. The signature contains the current time, because receivers reject old ones.
func Post(ctx context.Context, client *http.Client, m Message) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, m.URL, bytes.NewReader(m.Body))
	if err != nil {
		return Scrub(m.URL, err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "moqmesh-control")
	if m.ID != "" {
		sign(req.Header, m.Secret, m.ID, time.Now(), m.Body)
	}
	resp, err := client.Do(req)
	if err != nil {
		return Scrub(m.URL, err)
	}
	defer func() { _ = resp.Body.Close() }()                      // it was only read
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 64<<10)) // so that the connection can be reused
	if resp.StatusCode/100 == 2 {
		return nil
	}
	return &refusal{status: resp.StatusCode, after: retryAfter(resp.Header.Get("Retry-After"), time.Now())}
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

// Scrub removes a webhook's URL and all its parts from an error.
func Scrub(address string, err error) error {
	if outer, ok := errors.AsType[*url.Error](err); ok {
		err = outer.Err
	}
	text, secrets := err.Error(), []string{address}
	if u, err := url.Parse(address); err == nil {
		secrets = append(secrets, u.String(), u.RequestURI(), u.Host, u.Hostname())
	}
	for _, secret := range secrets {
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
	mac.Write(fmt.Appendf(nil, "%s.%s.%s", id, stamp, body))
	h.Set("Webhook-Signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
}
