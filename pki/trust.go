package pki

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// ParseAuthorities checks the certificates of one or more CAs, and returns them without keys and other text.
// The error wraps [ErrChain].
func ParseAuthorities(text []byte, now time.Time) ([]byte, error) {
	certs, err := parseCertificates(text)
	if err != nil {
		return nil, err
	}

	for _, cert := range certs {
		if !cert.IsCA && cert.Version > 1 { // version 1 can't say whether it is a CA
			return nil, fmt.Errorf("%w: %s is not a CA; give only the certificate of its issuer, %s",
				ErrChain, cert.Subject, cert.Issuer)
		}
	}

	if !slices.ContainsFunc(certs, func(c *x509.Certificate) bool { return c.NotAfter.After(now) }) {
		return nil, fmt.Errorf("%w: the CA has expired; give its current certificate", ErrChain)
	}

	return encodeBundle(certs), nil
}

// VerifyServer returns an error unless a chain leads to one of the CAs and is valid for the name.
func VerifyServer(chain []*x509.Certificate, caPEM, name string, now time.Time) error {
	options := x509.VerifyOptions{
		DNSName:       name,
		Roots:         x509.NewCertPool(),
		Intermediates: x509.NewCertPool(),
		CurrentTime:   now,
	}

	options.Roots.AppendCertsFromPEM([]byte(caPEM))
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}

	_, err := chain[0].Verify(options)
	return err
}

// FirstToEnd returns the certificate that ends first among leaf and its issuers. It ignores unrelated
// certificates in others, and takes the last to end if an issuer has several.
func FirstToEnd(leaf *x509.Certificate, others []*x509.Certificate) *x509.Certificate {
	others = slices.Clone(others)
	slices.SortStableFunc(others, func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })

	first, last := leaf, leaf
	for range maxChainLength { // issuers may have signed each other
		at := slices.IndexFunc(others, func(c *x509.Certificate) bool { return isIssuer(c, last) })
		if at < 0 || others[at].Equal(last) {
			break
		}

		last = others[at]
		if last.NotAfter.Before(first.NotAfter) {
			first = last
		}
	}

	return first
}

// isIssuer also accepts signatures with SHA-1, whose chains end like all others.
func isIssuer(issuer, c *x509.Certificate) bool {
	return slices.Equal(issuer.RawSubject, c.RawIssuer) &&
		issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}
