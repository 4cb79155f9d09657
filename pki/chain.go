package pki

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
)

// parseChain reads certificates in any order. In the result, each one is signed by the next.
func parseChain(certPEM []byte) ([]*x509.Certificate, error) {
	certs, err := parseCertificates(certPEM)
	if err != nil {
		return nil, err
	}
	return sortChain(certs)
}

// parseCertificates reads the different certificates in a file.
func parseCertificates(certPEM []byte) ([]*x509.Certificate, error) {
	blocks, err := decodeAllPEM(withoutKeys(certPEM), pemCert)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrChain, err)
	}

	if len(blocks) > maxChainLength {
		return nil, fmt.Errorf("%w: it contains %d certificates; give only the server's own and its chain",
			ErrChain, len(blocks))
	}

	var certs []*x509.Certificate

	for i, der := range blocks {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("%w: certificate %d of %d cannot be read: %w", ErrChain, i+1, len(blocks), err)
		}

		if !slices.ContainsFunc(certs, cert.Equal) { // as after joining cert.pem and fullchain.pem
			certs = append(certs, cert)
		}
	}

	return certs, nil
}

// maxChainLength limits the certificates in one file, because sorting checks each against all
// others.
const maxChainLength = 32

// sortChain returns the server's certificate, followed by its issuers. If an authority has two
// certificates, as with cross-signing, it uses the first and may leave out the other.
func sortChain(certs []*x509.Certificate) ([]*x509.Certificate, error) {
	var chain []*x509.Certificate

	rest := slices.Clone(certs)
	next := max(0, slices.IndexFunc(rest, func(c *x509.Certificate) bool { return !c.IsCA && !signsOthers(c, certs) }))

	for next >= 0 {
		last := rest[next]
		chain = append(chain, last)
		rest = slices.Delete(rest, next, next+1)
		next = slices.IndexFunc(rest, func(c *x509.Certificate) bool { return last.CheckSignatureFrom(c) == nil })
	}

	for _, cert := range rest {
		if !signsOthers(cert, chain) {
			last := chain[len(chain)-1]

			return nil, fmt.Errorf("%w: %s is not part of the chain, which ends with %s, issued by %s; "+
				"add the missing intermediate certificate, or remove the unrelated one",
				ErrChain, cert.Subject, last.Subject, last.Issuer)
		}
	}

	return chain, nil
}

// signsOthers reports whether issuer has signed one of certs other than itself.
func signsOthers(issuer *x509.Certificate, certs []*x509.Certificate) bool {
	return slices.ContainsFunc(certs, func(c *x509.Certificate) bool {
		return c != issuer && c.CheckSignatureFrom(issuer) == nil
	})
}

// withoutKeys removes private keys and parameters, which many programs store in the same file
// as the certificates. It returns text without certificates unchanged.
func withoutKeys(text []byte) []byte {
	if !bytes.Contains(text, []byte("-----BEGIN "+pemCert)) {
		return text
	}

	var out []byte

	for {
		block, rest := pem.Decode(text)
		if block == nil {
			return append(out, text...)
		}

		if !strings.HasSuffix(block.Type, pemKey) && !strings.HasSuffix(block.Type, " PARAMETERS") {
			out = append(out, text[:len(text)-len(rest)]...)
		}

		text = rest
	}
}

// ChainWarning returns why clients may refuse a chain. It returns "" if the chain ends with a
// self-signed certificate, or with one that roots trust.
func ChainWarning(certPEM []byte, roots *x509.CertPool) string {
	chain, err := parseChain(certPEM)
	if err != nil {
		return "" // it was checked at the import
	}

	last := chain[len(chain)-1]
	if bytes.Equal(last.RawSubject, last.RawIssuer) || isTrusted(chain, roots) {
		return ""
	}

	if len(chain) == 1 {
		return fmt.Sprintf("the issuer %s is neither in the file nor a known root; that is fine if it is a root "+
			"that your clients trust, otherwise import the whole chain with its intermediate certificates",
			last.Issuer)
	}

	return fmt.Sprintf("the chain leads to %s, which this manager doesn't know; that is fine if your clients trust it "+
		"as a root, otherwise import the chain again with its certificate", last.Issuer)
}

// isTrusted reports whether a chain led to one of roots when the server's certificate was issued.
func isTrusted(chain []*x509.Certificate, roots *x509.CertPool) bool {
	options := x509.VerifyOptions{
		Roots:         roots,
		Intermediates: x509.NewCertPool(),
		CurrentTime:   chain[0].NotBefore,
	}

	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)

		if cert.NotBefore.After(options.CurrentTime) {
			options.CurrentTime = cert.NotBefore
		}
	}

	_, err := chain[0].Verify(options)

	return err == nil
}
