// Package admin is a relay's admin port. Over HTTP, with a key, the agent beside the relay reads its
// [State], closes sessions, keeps new viewers away and collects evidence.
//
//	GET  /v1/state                     -> State
//	POST /v1/close     {"ids":["…"]}   -> {"closed":1}
//	POST /v1/cordon    {"on":true}     -> {"on":true}
//	POST /v1/evidence  {"received":7}  -> evidence.Batch
//
// [Handler] serves a [Relay], [Client] asks it. Errors are {"error":"…"} with status 400,
// 401, 404, 405 or 413.
package admin

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// Relay is the relay behind the port. Its methods are called concurrently and do not block.
type Relay interface {
	// State returns the state of the relay.
	State() State
	// CloseTokens ends the sessions that were opened with the tokens of these ids, and
	// returns how many.
	CloseTokens(ids []string) (closed int)
	// Cordon refuses new viewers while it is on; those who are there stay.
	Cordon(on bool)
}

// Handler serves requests that bear the key. key is called for each request.
func Handler(r Relay, key func() string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/state", func(w http.ResponseWriter, _ *http.Request) { answer(w, http.StatusOK, r.State()) })
	mux.HandleFunc("POST /v1/close", func(w http.ResponseWriter, req *http.Request) {
		var in closeRequest
		if !read(w, req, &in, in.check) {
			return
		}
		answer(w, http.StatusOK, closeReply{Closed: r.CloseTokens(in.IDs)})
	})
	mux.HandleFunc("POST /v1/cordon", func(w http.ResponseWriter, req *http.Request) {
		var in cordon
		if !read(w, req, &in, in.check) {
			return
		}
		r.Cordon(*in.On)
		answer(w, http.StatusOK, in)
	})
	if source, ok := r.(evidence.Source); ok {
		mux.HandleFunc("POST "+evidence.BatchPath, serveEvidence(source))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if !hasKey(req, key()) {
			w.Header().Set("WWW-Authenticate", "Bearer")
			fail(w, http.StatusUnauthorized, ErrKey.Error())
			return
		}
		mux.ServeHTTP(w, req)
	})
}

func serveEvidence(source evidence.Source) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		var in evidence.BatchRequest
		if read(w, req, &in, func() error { return nil }) {
			answer(w, http.StatusOK, source.Evidence(req.Context(), in))
		}
	}
}

func (c *closeRequest) check() error {
	switch {
	case c.IDs == nil:
		return errors.New(`missing field "ids"`)
	case len(c.IDs) > MaxIDs:
		return fmt.Errorf(`field "ids" holds more than %d ids`, MaxIDs)
	}
	return nil
}

func (c *cordon) check() error {
	if c.On == nil {
		return errors.New(`missing field "on"`)
	}
	return nil
}

// read decodes the request's document, or answers with the error.
func read(w http.ResponseWriter, req *http.Request, into any, check func() error) bool {
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, MaxBody))
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		fail(w, http.StatusRequestEntityTooLarge, fmt.Sprintf("the body is longer than %d bytes", MaxBody))
		return false
	}
	if err == nil {
		err = decode(body, into)
	}
	if err == nil {
		err = check()
	}
	if err != nil {
		fail(w, http.StatusBadRequest, strings.TrimPrefix(err.Error(), "json: "))
	}
	return err == nil
}

func decode(body []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return err
	}
	if _, err := d.Token(); err != io.EOF {
		return errors.New("more than one JSON document")
	}
	return nil
}

type problem struct {
	Error string `json:"error"`
}

func fail(w http.ResponseWriter, status int, text string) { answer(w, status, problem{text}) }

func answer(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(v)
}

// minKey is the length of the shortest valid key.
const minKey = 16

// ParseKey reads a key file: its first line, without spaces around it, at least 16
// characters that can stand in a header. The error does not quote it.
func ParseKey(doc []byte) (string, error) {
	line, _, _ := bytes.Cut(doc, []byte("\n"))
	key := strings.TrimSpace(string(line))
	switch {
	case key == "":
		return "", errors.New("the first line is empty, want a key")
	case len(key) < minKey:
		return "", fmt.Errorf("the key has %d characters, want at least %d", len(key), minKey)
	case strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", errors.New("the key holds a space or a character outside of ASCII")
	}
	return key, nil
}

// hasKey reports whether a request has the key. Hashes are compared, so that the time does not tell the
// length.
func hasKey(r *http.Request, key string) bool {
	scheme, sent, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	a, b := sha256.Sum256([]byte(strings.TrimSpace(sent))), sha256.Sum256([]byte(key))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1 && strings.EqualFold(scheme, "Bearer") && key != ""
}
