package command

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"slices"

	"bcm/api/client"
	"bcm/fsm"
	"bcm/pki"
)

// unreachableError is returned when no manager could be reached. Its text has the reason
// for each one.
type unreachableError struct {
	text string
	err  error
}

func (e *unreachableError) Error() string { return e.text }
func (e *unreachableError) Unwrap() error { return e.err }

// IsUnreachable reports whether err says that no manager could be reached.
func IsUnreachable(err error) bool {
	_, ok := errors.AsType[*unreachableError](err)
	return ok
}

// networkError turns a network error into a readable message with hints. Errors that a manager
// returned stay as they are.
func (g *Grid) networkError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}

	failed := urlErrors(err)
	_, ok := errors.AsType[*client.Refusal](err)
	if ok || len(failed) == 0 {
		return err
	}

	text := "no manager answers"
	for _, e := range failed {
		host := e.URL
		if u, err := url.Parse(e.URL); err == nil {
			host = u.Host
		}

		reason := e.Err.Error()
		if isWaitingManager(e) {
			reason = "this manager has no cluster yet; its log says what it waits for: journalctl -u bcm-manager"
		}

		text += "\n  " + host + ": " + reason
	}

	hint := certificateHint(err)
	if hint == "" && g.target.isDefault {
		hint = "\nName the managers with --addr or BCM_ADDR, or log in: bcm login --addr https://HOST:7443"
	}

	return &unreachableError{text + hint, err}
}

// urlErrors returns the errors of all managers that were tried.
func urlErrors(err error) []*url.Error {
	if e, ok := err.(*url.Error); ok { //nolint:errorlint // this function walks the error tree itself
		return []*url.Error{e}
	}

	var found []*url.Error
	switch e := err.(type) { //nolint:errorlint // as above
	case interface{ Unwrap() []error }:
		for _, wrapped := range e.Unwrap() {
			found = append(found, urlErrors(wrapped)...)
		}
	case interface{ Unwrap() error }:
		return urlErrors(e.Unwrap())
	}

	return found
}

// isBeforeRequest reports whether each attempt has failed before it could send its request.
func isBeforeRequest(err error) bool {
	return !slices.ContainsFunc(urlErrors(err), func(e *url.Error) bool {
		op, ok := errors.AsType[*net.OpError](e)
		connected := !ok || op.Op != "dial"
		return connected && !errors.As(e, new(*tls.CertificateVerificationError))
	})
}

// isWaitingManager reports whether the peer has shown the only certificate that a manager without a cluster has.
func isWaitingManager(e *url.Error) bool {
	failed, ok := errors.AsType[*tls.CertificateVerificationError](e)
	return ok && slices.ContainsFunc(failed.UnverifiedCertificates, pki.IsProofCertificate)
}

// certificateHint suggests a remedy for certificate errors.
func certificateHint(err error) string {
	for _, e := range slices.DeleteFunc(urlErrors(err), isWaitingManager) {
		switch {
		case errors.As(e, new(x509.UnknownAuthorityError)):
			return "\nGive the cluster's CA certificate with --cacert FILE or BCM_CACERT."
		case errors.As(e, new(x509.HostnameError)):
			return "\nConnect with a host name that the manager's certificate contains."
		}
	}

	return ""
}

// IsTemporary reports whether a call may succeed a little later: no manager answers at the
// moment, or there is no leader.
func IsTemporary(err error) bool {
	noAnswer := IsUnreachable(err) && certificateHint(err) == ""
	return noAnswer || fsm.CodeOf(err) == fsm.Unavailable
}
