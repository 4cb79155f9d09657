package config

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	"bcm/agent/httpscert"
	"bcm/internal/textfile"
)

// HTTPS configures the managers' HTTPS certificates.
type HTTPS struct {
	ACME ACME `yaml:"acme"`
}

// ACME configures an external certificate authority (ACME). All managers need the
// same settings.
type ACME struct {
	Directory string   `yaml:"directory"` // URL of the ACME directory; "" disables ACME
	Email     string   `yaml:"email"`     // contact address for the authority's warnings
	Domains   []string `yaml:"domains"`
	// CA that signed the authority's own certificate, in addition to the system's CAs
	CAFile    string `yaml:"ca_file"`
	Challenge string `yaml:"challenge"` // tls-alpn-01 or http-01
	Listen    string `yaml:"listen"`    // for http-01: the address to which port 80 of the domains is forwarded
}

// Enabled reports whether ACME is enabled.
func (c ACME) Enabled() bool { return c.Directory != "" }

func (c ACME) validate() error {
	if !c.Enabled() {
		if c.Email != "" || len(c.Domains) > 0 || c.CAFile != "" || c.Listen != "" {
			return errors.New("https.acme.directory: set the URL of the authority, " +
				"such as https://acme-v02.api.letsencrypt.org/directory")
		}
		return nil
	}

	var errs []error
	u, err := url.Parse(c.Directory)
	if err != nil || u.Scheme != "https" || u.Host == "" {
		errs = append(errs, fmt.Errorf("https.acme.directory: %q is not a URL of the form https://host/directory",
			c.Directory))
	}
	if len(c.Domains) == 0 {
		errs = append(errs, errors.New("https.acme.domains: list the domains that resolve to the managers"))
	}

	for _, d := range c.Domains {
		if !isPlainDomain(d) {
			errs = append(errs, fmt.Errorf(
				"https.acme.domains: %q is not a domain in lower case, "+
					"such as backup.example.org; wildcards and IP addresses are not supported",
				d))
		}
	}

	switch {
	case c.Challenge != httpscert.TLSALPN01 && c.Challenge != httpscert.HTTP01:
		errs = append(errs, fmt.Errorf("https.acme.challenge: %q must be %s or %s",
			c.Challenge, httpscert.TLSALPN01, httpscert.HTTP01))
	case (c.Challenge == httpscert.HTTP01) != (c.Listen != ""):
		errs = append(errs, fmt.Errorf(
			"https.acme.listen: an address, such as :80, is needed for the challenge %s, and only for that one",
			httpscert.HTTP01))
	}

	return errors.Join(errs...)
}

// isPlainDomain reports whether name is a domain in lower case, and neither a wildcard nor an IP
// address.
func isPlainDomain(name string) bool {
	if net.ParseIP(name) != nil || strings.ContainsAny(name, "*/: ") {
		return false
	}

	return name == strings.ToLower(name) && strings.Contains(name, ".")
}

// ReadCA reads the CA that signed the authority's own certificate. It returns nil without one.
func (c ACME) ReadCA() ([]byte, error) { return readCA("https.acme.ca_file", c.CAFile) }

// readCA reads the certificates in the file that a key names. It returns nil if path is empty.
func readCA(key, path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}

	ca, err := textfile.ReadPEM(path)
	if err == nil && !x509.NewCertPool().AppendCertsFromPEM(ca) {
		err = fmt.Errorf("%s has no certificate in PEM", path)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}

	return ca, nil
}
