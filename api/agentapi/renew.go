package agentapi

import (
	"bytes"
	"context"
	"crypto/x509"
	"net/http"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

const renewPath = "/v1/agent/renew"

type renewRequest struct {
	CSR []byte `cbor:"csr"`
}

type renewResponse struct {
	Certificate []byte `cbor:"certificate"`
	CA          []byte `cbor:"ca"`
}

func (a *API) renew(ctx context.Context, node string, in renewRequest) (renewResponse, error) {
	v, err := a.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return renewResponse{}, err
	}
	return a.issue(ctx, v, "node:"+node, node, in.CSR)
}

// issue signs the next certificate of a node, for all roles that it may have, and records it. by is
// the actor in the audit trail.
func (a *API) issue(ctx context.Context, v *fsm.View, by, node string, csr []byte) (renewResponse, error) {
	n, ok := v.Nodes.Get(node)
	if !ok {
		return renewResponse{}, fsm.Errorf(fsm.Denied, "node %s does not belong to the grid, or was removed from it",
			node)
	}

	row, err := a.Issuer.Sign(v, csr, Subject{
		ID:    n.ID,
		Roles: n.Allowed,
		Hosts: Hosts(n.Roles, n.Addresses),
	})
	if err != nil {
		return renewResponse{}, err
	}
	if _, err := a.Cluster.Apply(ctx, by, &command.IssueCertificate{Certificate: row}); err != nil {
		return renewResponse{}, err
	}

	return renewResponse{row.PEM, v.Setting(fsm.CACertificate)}, CheckSameCA(ctx, a.Cluster, v)
}

// CheckSameCA returns an error if the CA has changed since a view. Call it after a change, which brings the
// state up to date. A manager that lags would otherwise take a node back to an earlier stage of a rotation.
func CheckSameCA(ctx context.Context, c interface {
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
}, signed *fsm.View,
) error {
	now, err := c.View(ctx, fsm.Local())
	if err == nil && now.Rotation().Steps != signed.Rotation().Steps {
		return fsm.Errorf(fsm.Unavailable, "the CA has just changed; ask again")
	}

	return err
}

// lateRenewalActor is the actor in the audit trail for renewals of expired certificates.
const lateRenewalActor = "system:late-renewal"

// LateRenewals returns a handler that renews expired certificates of nodes, for the same key, and
// does nothing else. Requests must have the state of their TLS connection, whose handshake proves
// that the node has the key.
func (a *API) LateRenewals() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+renewPath, func(w http.ResponseWriter, r *http.Request) {
		caller := func(r *http.Request) (string, error) {
			id, err := peerIdentity(r)
			return id.ID, err
		}

		handle(a, caller, func(ctx context.Context, node string, in renewRequest) (renewResponse, error) {
			return a.renewLate(ctx, node, r.TLS.PeerCertificates[0], in.CSR)
		}).ServeHTTP(w, r)
	})

	return mux
}

// renewLate renews the expired certificate of a node. It reads the newest state, since a manager
// that has just started does not know yet which nodes were removed.
func (a *API) renewLate(ctx context.Context, node string, old *x509.Certificate, csr []byte) (renewResponse, error) {
	v, err := a.Cluster.View(ctx, fsm.Linearizable())
	if err != nil {
		return renewResponse{}, err
	}

	key, err := KeyDigest(csr)
	if err != nil {
		return renewResponse{}, fsm.Errorf(fsm.Invalid, "the request %v", err)
	}
	if !bytes.Equal(key, pki.KeyDigest(old.RawSubjectPublicKeyInfo)) {
		return renewResponse{}, fsm.Errorf(fsm.Denied, "an expired certificate is only renewed for its own key")
	}

	if a.LateRenewalLimit > 0 && a.Issuer.Now().Sub(old.NotAfter) > a.LateRenewalLimit {
		return renewResponse{}, fsm.Errorf(fsm.Denied,
			"the certificate expired at %s, and can only be renewed until %v after its end; "+
				"start the node with --join and a new token: bcm token create, or bcm client enroll for a client",
			old.NotAfter.UTC().Format(time.RFC3339), a.LateRenewalLimit)
	}

	if err := v.CheckLateRenewal(node, old.SerialNumber.Text(16), key); err != nil {
		return renewResponse{}, err
	}

	out, err := a.issue(ctx, v, lateRenewalActor, node, csr)
	if err == nil {
		a.Log.Info("expired certificate renewed", "node", node, "expired", old.NotAfter.UTC())
	}

	return out, err
}
