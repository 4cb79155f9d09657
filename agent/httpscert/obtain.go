package httpscert

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	"golang.org/x/crypto/acme"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// obtain requests a certificate for a new key.
func (a *Authority) obtain(ctx context.Context, state fsm.ACME) (*fsm.Certificate, error) {
	c, err := a.account(ctx, state)
	if err != nil {
		return nil, err
	}

	order, err := c.AuthorizeOrder(ctx, acme.DomainIDs(a.cfg.Domains...))
	if err != nil {
		return nil, err
	}
	if err := a.completeChallenges(ctx, c, order); err != nil {
		return nil, err
	}
	if _, err := c.WaitOrder(ctx, order.URI); err != nil {
		return nil, err
	}

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: a.cfg.Domains}, key)
	if err != nil {
		return nil, err
	}

	chain, _, err := c.CreateCertFromOrder(ctx, order, csr, true)
	if err != nil {
		return nil, err
	}

	return a.sealCertificate(chain, key)
}

// completeChallenges completes the authority's challenges for the domains. The tokens are
// replicated first, so that every manager can answer.
func (a *Authority) completeChallenges(ctx context.Context, c *acme.Client, order *acme.Order) error {
	tokens := make(map[string]string)
	challenges := make(map[string]*acme.Challenge) // by URL of the authorisation
	for _, url := range order.AuthzURLs {
		authz, err := c.GetAuthorization(ctx, url)
		if err != nil {
			return err
		}
		if authz.Status == acme.StatusValid {
			continue
		}

		for _, challenge := range authz.Challenges {
			if challenge.Type == a.cfg.Challenge {
				challenges[url] = challenge
				tokens[authz.Identifier.Value] = challenge.Token
			}
		}

		if challenges[url] == nil {
			return fmt.Errorf("the authority does not offer %s for %s", a.cfg.Challenge, authz.Identifier.Value)
		}
	}

	if len(challenges) == 0 {
		return nil
	}
	if err := a.record(ctx, &command.RecordACME{Tokens: tokens}); err != nil {
		return err
	}

	for _, challenge := range challenges {
		if _, err := c.Accept(ctx, challenge); err != nil {
			return err
		}
	}

	for url := range challenges {
		if _, err := c.WaitAuthorization(ctx, url); err != nil {
			return err
		}
	}

	return nil
}

// clockSkew is how far the authority's clock may be ahead.
const clockSkew = 5 * time.Minute

// sealCertificate validates the issued certificate like an uploaded one and returns it as stored in
// the replicated state, with an encrypted key.
func (a *Authority) sealCertificate(chain [][]byte, key *ecdsa.PrivateKey) (*fsm.Certificate, error) {
	var chainPEM []byte
	for _, der := range chain {
		chainPEM = append(chainPEM, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}

	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}

	p, err := pki.ParsePair(
		chainPEM,
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}),
		a.cfg.Domains[0],
		a.cfg.Now().Add(clockSkew),
	)
	if err != nil {
		return nil, err
	}

	id := pki.NewID()
	return &fsm.Certificate{
		ID:          id,
		PEM:         p.CertPEM,
		Sealed:      pki.Seal(a.cfg.Key, "acme/"+id, p.KeyPEM()),
		Key:         pki.KeyDigest(p.Leaf.RawSubjectPublicKeyInfo),
		Fingerprint: p.Fingerprint(),
		NotBefore:   table.At(p.Leaf.NotBefore),
		NotAfter:    table.At(p.Leaf.NotAfter),
	}, nil
}
