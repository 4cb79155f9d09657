package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/internal/test/sesamsim"
)

// dataOptions are the options of the data port. The default names of its files are assumptions.
type dataOptions struct {
	listen string
	pair   sesamsim.CertificateLocation
	ca     string
}

func (o *dataOptions) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.listen, "data-listen", "", "address of a TLS data port, which is 11443 on a real server")
	f.StringVar(&o.pair.Certificate, "data-cert", "", "certificate of the data port (default INI-DIR/ssl/stpd.crt)")
	f.StringVar(&o.pair.Key, "data-key", "", "key of the data port (default INI-DIR/ssl/stpd.key)")
	f.StringVar(&o.ca, "data-ca", "", "CA of the data port's clients (default INI-DIR/ssl/rootCA.pem)")
}

// complete validates the options and sets the default files.
func (o *dataOptions) complete(iniDir string) error {
	if o.listen == "" && *o != (dataOptions{}) {
		return errors.New("--data-cert, --data-key and --data-ca need --data-listen")
	}

	files := map[string]*string{"stpd.crt": &o.pair.Certificate, "stpd.key": &o.pair.Key, "rootCA.pem": &o.ca}
	for name, path := range files {
		if *path == "" && iniDir != "" {
			*path = filepath.Join(iniDir, "ssl", name)
		}
	}

	return nil
}

// dataPort stands for the port to which clients send backups. It only completes TLS handshakes.
type dataPort struct {
	listener net.Listener
	cert     *sesamsim.CertificateLoader
	caFile   string
	ca       atomic.Pointer[clientCA]
}

// clientCA is the content of the CA file.
type clientCA struct {
	pool        *x509.CertPool
	fingerprint string // of the first certificate
}

func openDataPort(o options, lastPort string, log hclog.Logger) (*dataPort, error) {
	locations := []sesamsim.CertificateLocation{o.data.pair}
	p := &dataPort{caFile: o.data.ca, cert: &sesamsim.CertificateLoader{
		Name:      o.name,
		Locations: func() ([]sesamsim.CertificateLocation, error) { return locations, nil },
		NoSpare:   !o.guesses.SpareCertificate,
		Log:       log,
	}}

	ca, err := readClientCA(p.caFile)
	if err != nil {
		log.Error("the CA cannot be used", "err", err)
	}

	p.ca.Store(&ca)
	if err := p.cert.Start(); err != nil {
		return nil, err
	}

	plain, err := sesamsim.Listen(o.data.listen, lastPort)
	if err != nil {
		return nil, fmt.Errorf("--data-listen: %w", err)
	}

	config := p.cert.TLS()
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		current := p.cert.TLS()
		current.ClientAuth, current.ClientCAs = tls.VerifyClientCertIfGiven, p.ca.Load().pool
		return current, nil
	}

	p.listener = tls.NewListener(plain, config)
	return p, nil
}

// readClientCA reads a CA file. A missing file is an empty one.
func readClientCA(path string) (clientCA, error) {
	ca := clientCA{pool: x509.NewCertPool()}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return ca, nil
	}
	if err != nil {
		return ca, err
	}
	if !ca.pool.AppendCertsFromPEM(text) {
		return ca, fmt.Errorf("%s has no certificate", path)
	}

	first, _ := pem.Decode(text)
	ca.fingerprint = sesamsim.Fingerprint(&tls.Certificate{Certificate: [][]byte{first.Bytes}})
	return ca, nil
}

// reload reads the three files again. If one is unusable, nothing changes.
func (p *dataPort) reload() error {
	ca, err := readClientCA(p.caFile)
	if err != nil {
		return err
	}
	if err := p.cert.Reload(); err != nil {
		return err
	}

	p.ca.Store(&ca)
	return nil
}

// fingerprints returns the SHA-256 of the certificate and the CA in use. p may be nil.
func (p *dataPort) fingerprints() (certificate, ca string) {
	if p == nil {
		return "", ""
	}
	return p.cert.Fingerprint(), p.ca.Load().fingerprint
}
