package rest

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"syscall"

	"bcm/fsm"
)

// Reasons why a server can't be used.
var (
	// ErrUnreachable means that there was no connection or no response in time.
	ErrUnreachable = errors.New("the server cannot be reached")
	// ErrFingerprint means that the server presents another certificate than the trusted one.
	ErrFingerprint = errors.New("the server presents another certificate than the trusted one")
	// ErrLogin means that the server refuses the account's login.
	ErrLogin = errors.New(fsm.LoginRefusal)
	// ErrDenied means that the account has no permission for the request.
	ErrDenied = errors.New("the account has no permission for this on the server")
	// ErrProtocol means that the response isn't that of a SEP sesam server.
	ErrProtocol = errors.New("the response is not that of a SEP sesam server")
	// ErrUnsupported means that the server doesn't support the call.
	ErrUnsupported = errors.New("the server does not support this call")
)

// unreachableError wraps a connection error in ErrUnreachable. It explains the usual causes in
// plain words for a user who has typed an address.
func unreachableError(err error) error {
	dnsErr, isDNS := errors.AsType[*net.DNSError](err)
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	netErr, isNet := errors.AsType[net.Error](err)

	var why string
	switch {
	case isDNS && dnsErr.IsNotFound:
		why = "there is no host named " + dnsErr.Name
	case notTLS:
		why = "the service on this port does not use TLS"
	case isNet && netErr.Timeout():
		why = "it did not answer in time"
	case errors.Is(err, syscall.ECONNREFUSED):
		why = "nothing listens on this port"
	default:
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}

	return fmt.Errorf("%w: %s", ErrUnreachable, why)
}

// Refusal is an error reported by the server itself.
type Refusal struct {
	Status  int
	Code    string // "object.not.found.id", "duplicate.entry", …
	Message string
}

func (r *Refusal) Error() string {
	if r.Message == "" {
		return fmt.Sprintf("the server refused the request: %q (status %d)", r.Code, r.Status)
	}
	return fmt.Sprintf("the server refused the request: %s (%s)", r.Message, r.Code)
}

// IsNotFound reports whether the error means that an object doesn't exist.
func IsNotFound(err error) bool {
	r, ok := errors.AsType[*Refusal](err)
	return ok && r.Code == "object.not.found.id"
}

// IsDuplicate reports whether the error means that an object already exists.
func IsDuplicate(err error) bool {
	r, ok := errors.AsType[*Refusal](err)
	return ok && r.Code == "duplicate.entry"
}
