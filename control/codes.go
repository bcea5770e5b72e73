package control

import "net/http"

// code says what kind of [Problem] it is, for programs. A released code keeps its meaning.
// docs/reference/control-calls.md lists them all.
type code string

// Codes that follow from the status, unless a problem has a more specific one.
const (
	codeInvalid      code = "invalid"
	codeUnauthorized code = "unauthorized"
	codeForbidden    code = "forbidden"
	codeNotFound     code = "not_found"
	codeConflict     code = "conflict"
	codeGone         code = "gone"
	codeTooLarge     code = "too_large"
	codeRateLimited  code = "rate_limited"
	codeUnavailable  code = "unavailable"
)

// More specific codes.
const (
	codeExists        code = "exists"
	codeLimit         code = "limit"
	codeSuspended     code = "suspended"
	codeUnconfirmed   code = "restore_unconfirmed"
	codeSeatEnded     code = "seat_ended"
	codeSeatUnknown   code = "seat_unknown"
	codeCrowded       code = "waiting_room_full"
	codeSeatsTaken    code = "seats_taken"
	codeNoSuchCall    code = "no_such_call"
	codeNotConfigured code = "not_configured"
	codeNotLive       code = "not_live"
	codeHasRecordings code = "has_recordings"
	codeKeyReused     code = "idempotency_key_reused"
	codeKeyInUse      code = "idempotency_key_in_use"
	codeTooManyKeys   code = "idempotency_key_limit"
)

// codeOf returns the code of a problem that has no specific one.
func codeOf(status int) code {
	switch status {
	case http.StatusUnauthorized:
		return codeUnauthorized
	case http.StatusForbidden:
		return codeForbidden
	case http.StatusNotFound:
		return codeNotFound
	case http.StatusConflict:
		return codeConflict
	case http.StatusGone:
		return codeGone
	case http.StatusRequestEntityTooLarge:
		return codeTooLarge
	case http.StatusTooManyRequests:
		return codeRateLimited
	}
	if status >= http.StatusInternalServerError || status == http.StatusRequestTimeout {
		return codeUnavailable
	}
	return codeInvalid
}

// as gives a new problem a specific code.
func (p *Problem) as(c code) *Problem {
	p.Code = string(c)
	return p
}
