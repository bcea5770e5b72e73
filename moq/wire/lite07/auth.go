package lite07

import (
	"math"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// MaxReason is the length of the longest text in an [AuthError], in bytes.
const MaxReason = 8192

// Auth presents a token for as long as its stream is open, AUTH.
type Auth struct {
	Token string // empty asks what the session's own credential grants
}

// Append implements [Message].
func (m Auth) Append(b []byte) []byte { return enc.PrefixLength(enc.AppendString(b, m.Token), len(b)) }

// DecodeAuth decodes a body.
func DecodeAuth(body []byte) (Auth, error) {
	return decode(body, "AUTH", func(r *wire.Reader) Auth { return Auth{string(r.Bytes(MaxBody))} })
}

const (
	typeAuthOK    = 0
	typeAuthError = 1
)

var authDecoders = decoders{typeAuthOK: readAuthOK, typeAuthError: readAuthError}

// ReadAuthAnswer reads the next answer to [Auth].
func ReadAuthAnswer(r wire.ByteReader) (Message, error) {
	return authDecoders.read(r, "an auth stream")
}

// AuthOK says what a token grants, AUTH_OK. It replaces an earlier one on its stream.
type AuthOK struct {
	Publish, Subscribe []string      // prefixes without an asterisk; "" covers everything
	Expires            time.Duration // from now, in whole milliseconds; 0 = never
}

// Append implements [Message].
func (m AuthOK) Append(b []byte) []byte {
	appendPrefix := func(prefix string, b []byte) []byte { return enc.AppendString(b, prefix) }
	return appendTyped(b, typeAuthOK, func(b []byte) []byte {
		return enc.AppendVarint(appendList(appendList(b, m.Publish, appendPrefix), m.Subscribe, appendPrefix), millis(m.Expires))
	})
}

func readAuthOK(r *wire.Reader) Message {
	readPrefix := func(r *wire.Reader) string { return r.Path(MaxPath) }
	return AuthOK{readList(r, MaxBody, readPrefix), readList(r, MaxBody, readPrefix), duration(r.Varint())}
}

// AuthError refuses a token or takes its grant back, AUTH_ERROR. FIN follows it.
type AuthError struct {
	Code   AuthCode
	Reason string
}

// AuthCode is a session's error code in an [AuthError].
type AuthCode uint32

// The codes that we send. After AuthTooMany the peer presents the token again later.
const (
	AuthUnauthorized AuthCode = 0x2
	AuthTooMany      AuthCode = 0x7
	AuthMalformed    AuthCode = 0x16
	AuthExpired      AuthCode = 0x18
	AuthNotSupported AuthCode = 0x30
)

// Append implements [Message].
func (m AuthError) Append(b []byte) []byte {
	return appendTyped(b, typeAuthError, func(b []byte) []byte {
		return enc.AppendString(enc.AppendVarint(b, uint64(m.Code)), wire.CutText(m.Reason, MaxReason))
	})
}

func readAuthError(r *wire.Reader) Message {
	code := r.Varint()
	check(r, code <= math.MaxUint32, "error code")
	return AuthError{AuthCode(code), r.String(MaxReason)}
}
