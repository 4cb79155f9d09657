package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// ErrPeer is wrapped when a peer has a valid identity, but not one that this connection
// accepts: another cluster, another node, an agent instead of a manager, or a missing protocol.
var ErrPeer = errors.New("connection refused to this peer")

// ErrOtherCluster is wrapped together with [ErrPeer] when a peer says that it belongs to another
// cluster.
var ErrOtherCluster = errors.New("the peer belongs to another cluster")

// ErrNoIdentity is returned by a [Holder] without a certificate.
var ErrNoIdentity = errors.New("this node has no certificate yet")

// Holder provides a node's identity for its connections, and verifies peers. The identity can
// be replaced at any time. Handshakes use the current one, so a renewal needs no restart and
// leaves open connections alone. The zero Holder is ready for [Holder.Set]. Its methods are
// safe for concurrent use. A Holder must not be copied.
type Holder struct {
	// Verify can refuse a peer with a valid certificate, e.g. because it is no longer a member
	// or its certificate was revoked. [Holder.ServerTLS] and [Holder.ClientTLS] call it in each
	// handshake, possibly concurrently, and before the peer has proved that it has the private
	// key. So it must not have side effects. nil accepts all peers. Set it before the first
	// handshake.
	Verify func(Identity, *x509.Certificate) error

	current atomic.Pointer[credentials]
	renewal atomic.Pointer[tls.Certificate] // see [Holder.SetRenewalCertificate]
}

// credentials is the current identity of a Holder. It is never modified.
type credentials struct {
	id     Identity
	cert   tls.Certificate
	bundle []*x509.Certificate
	roots  *x509.CertPool
}

// Set replaces the identity: a certificate, its key, and the bundle that verifies this
// certificate and those of peers. They must match, and belong to the same node as before. Set
// accepts an expired certificate, since a node that returns after a long time has to start with
// it in order to renew it. On an error, which wraps [ErrKey] or [ErrIdentity], nothing changes.
func (h *Holder) Set(certPEM, keyPEM, bundlePEM []byte) error {
	next, err := parseCredentials(certPEM, keyPEM, bundlePEM)
	if err != nil {
		return err
	}

	for {
		current := h.current.Load()
		if current != nil && !sameNode(current.id, next.id) {
			return fmt.Errorf("%w: the certificate of %s %s in cluster %s cannot replace that of %s %s in cluster %s",
				ErrIdentity,
				next.id.Kind, next.id.ID, next.id.Cluster, current.id.Kind, current.id.ID, current.id.Cluster)
		}

		if h.current.CompareAndSwap(current, next) {
			return nil
		}
	}
}

// sameNode reports whether two identities are those of one node, whatever their roles.
func sameNode(a, b Identity) bool {
	return a.Cluster == b.Cluster && a.Kind == b.Kind && a.ID == b.ID
}

func parseCredentials(certPEM, keyPEM, bundlePEM []byte) (*credentials, error) {
	der, err := decodeOnePEM(certPEM, pemCert)
	if err != nil {
		return nil, err
	}

	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("%w: certificate: %w", ErrKey, err)
	}

	key, err := parseKey(keyPEM)
	if err != nil {
		return nil, err
	}
	if !key.PublicKey.Equal(leaf.PublicKey) {
		return nil, fmt.Errorf("%w: the certificate and the private key do not match", ErrKey)
	}

	bundle, err := parseBundle(bundlePEM)
	if err != nil {
		return nil, err
	}

	id, err := IdentityOf(leaf)
	if err != nil {
		return nil, err
	}

	roots := poolOf(bundle)
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: leaf.NotAfter}); err != nil {
		return nil, fmt.Errorf("%w: certificate: %w", ErrKey, err)
	}

	cert := tls.Certificate{
		Certificate: [][]byte{leaf.Raw},
		PrivateKey:  key,
		Leaf:        leaf,
	}

	return &credentials{
		id:     id,
		cert:   cert,
		bundle: bundle,
		roots:  roots,
	}, nil
}

// Certificate returns the current certificate, or nil if there is none. It must not be modified.
func (h *Holder) Certificate() *x509.Certificate {
	if current := h.current.Load(); current != nil {
		return current.cert.Leaf
	}
	return nil
}

// Valid reports whether the current certificate is valid at a time.
func (h *Holder) Valid(at time.Time) bool {
	cert := h.Certificate()
	return cert != nil && !at.Before(cert.NotBefore) && at.Before(cert.NotAfter)
}

// AuthorityDates returns when the cluster's authority is valid. The holder must have a certificate.
func (h *Holder) AuthorityDates() (from, until time.Time) {
	bundle := h.current.Load().bundle
	first := slices.MinFunc(bundle, func(a, b *x509.Certificate) int { return a.NotBefore.Compare(b.NotBefore) })
	last := slices.MaxFunc(bundle, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })

	return first.NotBefore, last.NotAfter
}

// Identity returns the node's identity, which is empty without a certificate.
func (h *Holder) Identity() Identity {
	current := h.current.Load()
	if current == nil {
		return Identity{}
	}

	id := current.id
	id.Roles = slices.Clone(id.Roles)
	return id
}

// Bundle returns the certificates that verify peers, in PEM, or nil if there are none.
func (h *Holder) Bundle() []byte {
	if current := h.current.Load(); current != nil {
		return encodeBundle(current.bundle)
	}
	return nil
}

// ServerTLS returns the configuration of a port for other nodes: TLS 1.3, a client certificate
// of this cluster, and one of the given protocols, in order of preference. Without protocols,
// none is negotiated. It accepts agents and managers. The caller decides who may use which
// protocol, based on [PeerOf] and the negotiated protocol.
func (h *Holder) ServerTLS(alpn ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: alpn,
		ClientAuth: tls.RequireAnyClientCert, // VerifyConnection verifies it with the current bundle
		// a resumed session would skip the verification with the current bundle
		SessionTicketsDisabled: true,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return h.tlsCertificate()
		},
		VerifyConnection: func(state tls.ConnectionState) error {
			if _, err := h.verify(state, x509.ExtKeyUsageClientAuth, currentTime); err != nil {
				return err
			}
			return checkProtocol(state, len(alpn) > 0)
		},
	}
}

// RenewalTLS is like [Holder.ServerTLS], for the protocol by which nodes renew a certificate
// that has expired while they were offline. So it accepts certificates that are not valid now;
// the handshake still proves that the peer has the key. The caller must decide who may renew,
// and must serve nothing else.
func (h *Holder) RenewalTLS(alpn string) *tls.Config {
	cfg := h.ServerTLS(alpn)
	cfg.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		if other := h.renewal.Load(); other != nil {
			return other, nil
		}
		return h.tlsCertificate()
	}
	cfg.VerifyConnection = func(state tls.ConnectionState) error {
		if _, err := h.identify(state, x509.ExtKeyUsageClientAuth, nearestValidTime); err != nil {
			return err
		}
		return checkProtocol(state, true)
	}

	return cfg
}

// nearestValidTime returns the time nearest to now at which a certificate is valid.
func nearestValidTime(leaf *x509.Certificate) time.Time {
	now := time.Now()
	switch {
	case now.Before(leaf.NotBefore):
		return leaf.NotBefore
	case now.After(leaf.NotAfter):
		return leaf.NotAfter
	}

	return now
}

// ClientTLS returns the configuration of a connection to another node: TLS 1.3, this node's
// certificate, and the given protocol, or none if alpn is empty. The peer must be the node
// expectID. An empty expectID accepts any manager but no agent, since data for managers must
// not reach a node that has taken over their address. Host names are not compared.
func (h *Holder) ClientTLS(alpn string, expectID string) *tls.Config {
	return h.clientTLS(alpn, expectID, currentTime)
}

// TimelessClientTLS is like [Holder.ClientTLS], but accepts a certificate that is not valid now.
// It is only for finding out whether a clock is wrong.
func (h *Holder) TimelessClientTLS(alpn string, expectID string) *tls.Config {
	return h.clientTLS(alpn, expectID, nearestValidTime)
}

func currentTime(*x509.Certificate) time.Time { return time.Now() }

func (h *Holder) clientTLS(alpn, expectID string, at func(*x509.Certificate) time.Time) *tls.Config {
	cfg := &tls.Config{
		MinVersion: tls.VersionTLS13,
		ServerName: MemberServerName,
		// The identity is the URI, not the host name; VerifyConnection verifies.
		InsecureSkipVerify: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return h.tlsCertificate()
		},
		VerifyConnection: func(state tls.ConnectionState) error {
			id, err := h.verify(state, x509.ExtKeyUsageServerAuth, at)
			if err != nil {
				return err
			}
			if expectID == "" && id.Kind != Manager {
				return fmt.Errorf("%w: %s %s is not a manager", ErrPeer, id.Kind, id.ID)
			}
			if expectID != "" && id.ID != expectID {
				return fmt.Errorf("%w: it is %s %s, not %s", ErrPeer, id.Kind, id.ID, expectID)
			}

			return checkProtocol(state, alpn != "")
		},
	}
	if alpn != "" {
		cfg.NextProtos = []string{alpn}
	}

	return cfg
}

// MemberServerName is the server name that members request from each other. A port with several
// certificates then shows the node's own.
const MemberServerName = "member.bcm.internal"

// HTTPSTLS returns the configuration of the port for people and joining nodes: TLS 1.2 or
// newer, no client certificate, HTTP/2 or HTTP/1.1. It sends the bundle after the certificate,
// which [PinnedTLS] needs. other selects the certificate for the requested server name, except
// for [MemberServerName]. If other is nil or returns nil, the node's own certificate is used.
func (h *Holder) HTTPSTLS(other func(*tls.ClientHelloInfo) *tls.Certificate) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: []string{"h2", "http/1.1"},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if other != nil && hello.ServerName != MemberServerName {
				if cert := other(hello); cert != nil {
					return cert, nil
				}
			}

			current := h.current.Load()
			if current == nil {
				return nil, ErrNoIdentity
			}

			cert := current.cert
			cert.Certificate = slices.Clone(cert.Certificate)
			for _, ca := range current.bundle {
				cert.Certificate = append(cert.Certificate, ca.Raw)
			}

			return &cert, nil
		},
	}
}

func (h *Holder) tlsCertificate() (*tls.Certificate, error) {
	current := h.current.Load()
	if current == nil {
		return nil, ErrNoIdentity
	}
	return &current.cert, nil
}

// verify returns an error unless the peer is a node of this cluster that may connect.
func (h *Holder) verify(
	state tls.ConnectionState,
	usage x509.ExtKeyUsage,
	at func(*x509.Certificate) time.Time,
) (Identity, error) {
	id, err := h.identify(state, usage, at)
	if err != nil {
		return Identity{}, err
	}

	if h.Verify != nil {
		if err := h.Verify(id, state.PeerCertificates[0]); err != nil {
			return Identity{}, fmt.Errorf("%s %s: %w", id.Kind, id.ID, err)
		}
	}

	return id, nil
}

// identify returns the identity of a peer from this cluster. Its certificate must be valid at
// the time that at returns.
func (h *Holder) identify(
	state tls.ConnectionState,
	usage x509.ExtKeyUsage,
	at func(*x509.Certificate) time.Time,
) (Identity, error) {
	current := h.current.Load()
	if current == nil {
		return Identity{}, ErrNoIdentity
	}

	id, err := PeerOf(state)
	if err != nil {
		return Identity{}, err
	}

	if id.Cluster != current.id.Cluster {
		return Identity{}, fmt.Errorf("%w: %w: to cluster %s, not %s",
			ErrPeer, ErrOtherCluster, id.Cluster, current.id.Cluster)
	}

	leaf := state.PeerCertificates[0]
	if err := verifyLeaf(leaf, current.roots, usage, at(leaf)); err != nil {
		return Identity{}, err
	}

	return id, nil
}

func verifyLeaf(leaf *x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage, at time.Time) error {
	_, err := leaf.Verify(x509.VerifyOptions{
		Roots:       roots,
		KeyUsages:   []x509.ExtKeyUsage{usage},
		CurrentTime: at,
	})

	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	if ok && invalid.Reason == x509.Expired {
		return fmt.Errorf("%w: invalid certificate; check the clocks of this host and the peer: %w", ErrPeer, err)
	}
	if err != nil {
		return fmt.Errorf("%w: invalid certificate: %w", ErrPeer, err)
	}

	return nil
}

// checkProtocol returns an error if a protocol is required but none was negotiated. crypto/tls
// completes the handshake without one if a side offers none.
func checkProtocol(state tls.ConnectionState, wanted bool) error {
	if wanted && state.NegotiatedProtocol == "" {
		return fmt.Errorf("%w: no protocol was negotiated", ErrPeer)
	}
	return nil
}
