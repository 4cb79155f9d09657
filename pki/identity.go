package pki

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// ErrIdentity is wrapped when a certificate or an [Identity] does not describe a node in the
// expected form.
var ErrIdentity = errors.New("not a valid node identity")

// Kind distinguishes managers from other nodes.
type Kind string

const (
	// Agent is a node that connects to managers and storages, and is not a member of the raft
	// group.
	Agent Kind = "agent"
	// Manager is a node that may be a member of the raft group.
	Manager Kind = "manager"
)

const (
	uriScheme = "bcm"
	uriRole   = "role"
)

// Identity identifies a node, and contains the roles that it may have.
type Identity struct {
	Cluster string   // cluster id
	Kind    Kind     // Agent or Manager
	ID      string   // node id
	Roles   []string // roles that it may have, without duplicates, in the certificate's order
}

// HasRole reports whether the node may have a role.
func (id Identity) HasRole(role string) bool { return slices.Contains(id.Roles, role) }

// URIs returns the identity as URIs for a certificate. [IdentityOf] can only read them if
// [Identity.Check] returns nil.
func (id Identity) URIs() []*url.URL {
	uris := make([]*url.URL, 0, 1+len(id.Roles))
	uris = append(uris, identityURI(id.Cluster, string(id.Kind), id.ID))
	for _, role := range id.Roles {
		uris = append(uris, identityURI(id.Cluster, uriRole, role))
	}

	return uris
}

// Check returns an error for an identity that certificates must not contain: an unknown kind, a
// name that is not 1 to 63 characters a-z, 0-9 and '-', or a duplicate role. The error wraps
// [ErrIdentity].
func (id Identity) Check() error {
	if id.Kind != Agent && id.Kind != Manager {
		return fmt.Errorf("%w: kind %q is neither %s nor %s", ErrIdentity, id.Kind, Agent, Manager)
	}
	if !validName(id.Cluster) {
		return fmt.Errorf("%w: invalid cluster id %q", ErrIdentity, id.Cluster)
	}
	if !validName(id.ID) {
		return fmt.Errorf("%w: invalid node id %q", ErrIdentity, id.ID)
	}

	for i, role := range id.Roles {
		if !validName(role) {
			return fmt.Errorf("%w: invalid role %q", ErrIdentity, role)
		}
		if slices.Contains(id.Roles[:i], role) {
			return fmt.Errorf("%w: duplicate role %q", ErrIdentity, role)
		}
	}

	return nil
}

// IdentityOf returns the identity in a certificate. It does not verify the certificate. It is
// strict, since attackers exploit texts that two readers interpret differently: each URI must
// have one of the two forms that this package writes, exactly one must contain a node, and all
// must belong to the same cluster. The error wraps [ErrIdentity].
func IdentityOf(cert *x509.Certificate) (Identity, error) {
	var id Identity
	for _, uri := range cert.URIs {
		cluster, what, name, err := splitURI(uri)
		if err != nil {
			return Identity{}, err
		}
		if id.Cluster != "" && id.Cluster != cluster {
			return Identity{}, fmt.Errorf("%w: URIs of two clusters, %q and %q", ErrIdentity, id.Cluster, cluster)
		}

		id.Cluster = cluster
		switch {
		case what == uriRole:
			id.Roles = append(id.Roles, name)
		case id.ID != "":
			return Identity{}, fmt.Errorf("%w: URIs of two nodes, %q and %q", ErrIdentity, id.ID, name)
		default:
			id.Kind, id.ID = Kind(what), name
		}
	}

	if id.ID == "" {
		return Identity{}, fmt.Errorf("%w: no URI contains a node", ErrIdentity)
	}
	if err := id.Check(); err != nil {
		return Identity{}, err
	}

	return id, nil
}

// PeerOf returns the identity of the peer of a connection that a [Holder] has verified. The
// error wraps [ErrIdentity].
func PeerOf(state tls.ConnectionState) (Identity, error) {
	if len(state.PeerCertificates) == 0 {
		return Identity{}, fmt.Errorf("%w: the peer sent no certificate", ErrIdentity)
	}
	return IdentityOf(state.PeerCertificates[0])
}

func identityURI(cluster, what, name string) *url.URL {
	return &url.URL{
		Scheme: uriScheme,
		Host:   cluster,
		Path:   "/" + what + "/" + name,
	}
}

// splitURI splits a URI of the form bcm://cluster/what/name. The parts are names, which never
// need escaping. So it refuses URIs with a user, a port, a query or escaped characters.
func splitURI(uri *url.URL) (cluster, what, name string, err error) {
	raw := uri.String()
	rest, ok := strings.CutPrefix(raw, uriScheme+"://")
	parts := strings.Split(rest, "/")
	if !ok || len(parts) != 3 || !validName(parts[0]) || !validName(parts[1]) || !validName(parts[2]) {
		return "", "", "", fmt.Errorf("%w: invalid URI %q", ErrIdentity, raw)
	}

	return parts[0], parts[1], parts[2], nil
}
