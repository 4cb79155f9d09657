package founding

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/pki"
)

// lookupTimeout limits the question to the leader about an unknown secret.
const lookupTimeout = 2 * time.Second

// Member is the part of a running manager that answers nodes with a secret, on the port of the API.
type Member struct {
	Dir  string
	Key  pki.Key // of the cluster
	View func(context.Context, fsm.Freshness) (*fsm.View, error)
}

// Attach adds this part to the server of the API.
func (m Member) Attach(s *http.Server) {
	handler, certificate := s.Handler, s.TLSConfig.GetCertificate

	s.TLSConfig.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		_, token, err := m.requestedToken(hello.Context(), hello.ServerName)
		switch {
		case err != nil:
			return pki.ProofCertificate(pki.NewSecret()) // the node tries again
		case token == nil:
			return certificate(hello)
		}

		key, err := pki.OpenProofKey(m.Key, token.ID, token.ProofKey)
		if err != nil {
			return nil, err
		}

		return pki.ProofCertificate(key)
	}

	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v, token, _ := m.requestedToken(r.Context(), r.TLS.ServerName)
		if token == nil || !slices.Contains(token.Roles, fsm.RoleManager) || !asksForStatus(r, token.Hash) {
			handler.ServeHTTP(w, r)
			return
		}

		answer := status{Cluster: string(v.Setting(fsm.ClusterID))}
		if !token.Revoked {
			answer.Charter = m.charterFor(v, r.URL.Query().Get("node"))
		}

		_ = json.NewEncoder(w).Encode(answer) // the caller asks again
	})
}

// requestedToken returns the lasting token that a server name asks for. It is nil if the leader knows none either.
func (m Member) requestedToken(ctx context.Context, serverName string) (*fsm.View, *fsm.Token, error) {
	id, ok := pki.RequestedToken(serverName)
	if !ok {
		return nil, nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	for _, freshness := range []fsm.Freshness{fsm.Local(), fsm.Linearizable()} {
		v, err := m.View(ctx, freshness)
		if err != nil {
			return nil, nil, err
		}

		token, ok := v.Tokens.Get(id)
		if ok && token.IsLasting() {
			return v, token, nil
		}
	}

	return nil, nil, nil
}

// charterFor returns the charter if the node is a founder that has never run. All others have to join.
func (m Member) charterFor(v *fsm.View, node string) *charter {
	n, ok := v.Nodes.Get(node)
	if !ok || n.LastSeen != 0 {
		return nil
	}

	c, err := charterIn(m.Dir, datadir.CharterFile).Read()
	if err == nil {
		_, _, err = c.open(node)
	}
	if err != nil {
		return nil // one of the two has joined later
	}

	return &c
}
