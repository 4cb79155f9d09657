package agent

import (
	"crypto/x509"
	"errors"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/pki"
)

// A node follows a rotation of the CA by renewing its certificate, because a renewal brings the roots, too.

// Trust returns where the node stands in a rotation.
func (i *Identity) Trust() fsm.Trust {
	last, cert := i.trust.Load(), i.Holder.Certificate()
	if last == nil || last.cert != cert { // the holder replaces the certificate and the roots together
		last = &parsedTrust{cert, fsm.TrustOf(i.Holder.Bundle(), cert)}
		i.trust.Store(last)
	}

	return last.Trust
}

// parsedTrust spares an idle node from parsing its roots every few seconds.
type parsedTrust struct {
	cert *x509.Certificate
	fsm.Trust
}

// Want makes [Identity.RunRenewal] renew soon if the node doesn't have a trust. Zero wants nothing.
func (i *Identity) Want(trust fsm.Trust) {
	if trust != (fsm.Trust{}) && trust != i.Trust() {
		i.renewSoon()
	}
}

// NoticeError makes [Identity.RunRenewal] renew soon if a manager has shown a certificate of an unknown root.
// The node may have missed the start of a rotation. If its certificate has expired while it slept, it renews at once.
func (i *Identity) NoticeError(err error) {
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	if unknown || !i.Holder.Valid(time.Now()) {
		i.renewSoon()
	}
}

func (i *Identity) renewSoon() {
	select {
	case i.outdated <- struct{}{}:
	default:
	}
}

// Knows reports whether a join token is certainly for the node's cluster. A token names the roots of its
// time, so one that stays in the configuration must be recognised after a rotation.
func (i *Identity) Knows(token pki.Token) bool {
	pin, err := pki.Pin(i.Holder.Bundle())

	i.mu.Lock()
	defer i.mu.Unlock()

	return err == nil && pin == token.Pin || slices.Contains(i.file.FormerPins, token.Pin)
}
