package dev

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/agent"
	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/pki"
)

// Files of a simulated server, below its data directory. A pair has the extensions .crt and .key.
const (
	sesamRESTPair = "ini/ssl/sesam.https"
	sesamDataPair = "ini/ssl/stpd"
	sesamDataCA   = "ini/ssl/rootCA.pem"
)

// addSesam defines a simulated SEP sesam server. It keeps its port, data and certificate,
// so that the grid can connect to it after a restart.
func (g *localGrid) addSesam(name, listen string) (args []string, err error) {
	dir := filepath.Join(g.options.dir, name)
	for _, pair := range []string{sesamRESTPair, sesamDataPair} {
		if err := writeSesamCertificate(filepath.Join(dir, pair), name, g.options.host); err != nil {
			return nil, err
		}
	}

	return []string{
		"--listen", listen,
		"--name", name,
		"--ready-file", filepath.Join(dir, "ready.json"),
		"--control",
	}, nil
}

// sesamData returns the arguments that fill the server with the index i. In a grid with sample data,
// the servers differ like two branches of a company.
func (g *localGrid) sesamData(i int) []string {
	switch {
	case !g.options.demo:
		return []string{"--demo"}
	case i%2 == 0:
		return []string{"--branch", "munich"}
	}

	return []string{"--branch", "chicago", "--timezone", "America/Chicago", "--release", "5.1"}
}

// writeSesamCertificate creates a certificate for a simulated server, signed by a CA of its own
// that nobody trusts.
func writeSesamCertificate(pair, name, host string) error {
	now := time.Now()
	own, err := pki.NewCA(name, now)
	if err != nil {
		return err
	}

	p, err := own.NewPair([]string{name, "localhost", host}, now, sesamCertificateLife)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(pair), 0o700); err != nil {
		return err
	}

	return errors.Join(
		agent.WriteFile(pair+".crt", p.CertPEM, 0o644),
		agent.WriteFile(pair+".key", p.KeyPEM(), 0o600))
}

const sesamCertificateLife = 365 * 24 * time.Hour

// registerSesam adds the simulated servers to the grid.
func (g *localGrid) registerSesam(ctx context.Context) error {
	for _, m := range g.state.Nodes {
		if m.Kind != "sesam" || m.ID != "" {
			continue
		}

		var s FileServer
		var shown rest.Certificate
		err := poll(ctx, startTimeout, func(ctx context.Context) (err error) {
			if s, err = m.readSesamInfo(g.options.dir); err == nil {
				shown, err = rest.Probe(ctx, s.URL)
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}

		server := map[string]any{
			"name":        m.Name,
			"roles":       []string{fsm.RoleSesam},
			"address":     s.URL,
			"user":        s.Admin,
			"password":    s.Password,
			"fingerprint": shown.Fingerprint,
			"passthrough": true,
			"labels":      map[string]string{"simulated": "yes"}, // the console says so
		}
		if g.hasAgent(m) {
			server["via"] = sesamAgentName(m.Name)
		}
		if s.DataAddress.IsValid() {
			server["data_port"] = s.DataAddress.Port()
		}

		var node struct{ ID string }
		err = g.api.Ask(ctx, http.MethodPost, "/v1/nodes", server, &node)
		if err != nil {
			return fmt.Errorf("adding %s: %w", m.Name, err)
		}

		err = g.api.Ask(ctx, http.MethodPatch, "/v1/nodes/"+node.ID, map[string]any{"sni": m.Name}, &node)
		if err != nil {
			return fmt.Errorf("setting the SNI name of %s: %w", m.Name, err)
		}

		m.ID = node.ID
	}

	return nil
}

// readSesamInfo reads the address and credentials of a simulated server.
func (m *Node) readSesamInfo(grid string) (FileServer, error) {
	var s FileServer
	data, err := os.ReadFile(filepath.Join(m.Dir(grid), "ready.json"))
	if err != nil {
		return s, err
	}

	err = json.Unmarshal(data, &s)
	s.Name = m.Name
	s.ID = m.ID
	s.PID = m.PID

	return s, err
}
