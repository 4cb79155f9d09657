package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"
)

// ErrPin is wrapped when a server's bundle does not match a join token: the wrong cluster, an
// old token, or an attacker between the two.
var ErrPin = errors.New("the server's authority does not match the pin")

// PinnedTLS returns the configuration with which a node without a certificate connects to a
// manager's HTTPS port. The handshake only succeeds if the server's bundle has the digest pin
// (see [Pin]) and has signed the server's certificate. That must belong to a manager, since any
// agent could send the same bundle. Host names are not compared.
//
// onBundle may be nil. Otherwise, it is called during the handshake with the verified bundle in
// PEM. The server itself is only verified once the handshake has succeeded. Errors wrap [ErrPin],
// [ErrPeer] or [ErrIdentity].
func PinnedTLS(pin string, onBundle func(bundlePEM []byte)) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		ServerName: MemberServerName,
		NextProtos: []string{"h2", "http/1.1"},
		// No authority is known yet; VerifyConnection compares the pin.
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			bundle, err := verifyPinned(state, pin)
			if err != nil {
				return err
			}
			if onBundle != nil {
				onBundle(encodeBundle(bundle))
			}

			return nil
		},
	}
}

func verifyPinned(state tls.ConnectionState, pin string) ([]*x509.Certificate, error) {
	if len(state.PeerCertificates) < 2 {
		return nil, fmt.Errorf("%w: it sent no certificate of an authority", ErrPin)
	}

	bundle := state.PeerCertificates[1:]
	if shown := pinOf(bundle); shown != pin {
		return nil, fmt.Errorf("%w: its digest is %s, but the pin is %s", ErrPin, shown, pin)
	}

	id, err := PeerOf(state)
	if err != nil {
		return nil, err
	}

	for _, ca := range bundle {
		cluster, err := clusterOf(ca)
		if err != nil {
			return nil, err
		}
		if cluster != id.Cluster || !isAuthority(ca) {
			return nil, fmt.Errorf("%w: %q is not the certificate of an authority of cluster %s",
				ErrPin, ca.Subject, id.Cluster)
		}
	}

	err = verifyLeaf(state.PeerCertificates[0], poolOf(bundle), x509.ExtKeyUsageServerAuth, time.Now())
	if err != nil {
		return nil, err
	}
	if id.Kind != Manager {
		return nil, fmt.Errorf("%w: %s %s is not a manager", ErrPeer, id.Kind, id.ID)
	}

	return bundle, nil
}
