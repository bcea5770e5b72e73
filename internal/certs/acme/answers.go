package acme

import (
	"net/http"
	"strconv"
	"sync"
	"time"
)

// answers is a transport that notes what acmez does not pass on of the authority's answers.
type answers struct {
	*http.Transport

	mu      sync.Mutex
	status  int           // of the last answer; 0 = there was none
	retry   time.Duration // its Retry-After; 0 = none
	created string        // the URL of the newest resource, such as an order (RFC 8555, section 7.4)
}

// RoundTrip implements http.RoundTripper.
func (a *answers) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := a.Transport.RoundTrip(req)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.status, a.retry = 0, 0
		return nil, err
	}
	a.status, a.retry = resp.StatusCode, parseRetryAfter(time.Now(), resp.Header.Get("Retry-After"))
	if resp.StatusCode == http.StatusCreated {
		a.created = resp.Header.Get("Location")
	}
	return resp, nil
}

func (a *answers) lastCreated() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.created
}

// explain adds the last answer to an error, if that was a failure.
func (a *answers) explain(err error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil || a.status < http.StatusBadRequest {
		return err
	}
	return &answerError{err, a.status, a.retry}
}

// answerError is an error that the authority's answer caused.
type answerError struct {
	error
	status int
	retry  time.Duration // 0 = it has not said
}

func (e *answerError) Unwrap() error { return e.error }

// parseRetryAfter reads seconds or a date (RFC 9110, section 10.2.3). It returns 0 for anything else.
func parseRetryAfter(now time.Time, value string) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(at.Sub(now), 0)
	}
	return 0
}
