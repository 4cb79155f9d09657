package sesam

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"os"
	"slices"
	"strings"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
	"bcm/internal/filename"
	"bcm/pki"
)

// portTimeout limits the check of a port together with its report.
const portTimeout = 30 * time.Second

// watchPorts reports the certificates of a server until ctx ends. It needs no login, so it goes on while
// the server is not trusted.
func (r *Role) watchPorts(ctx context.Context, w *watch) {
	ticker := time.NewTicker(2 * r.cfg.ReadInterval)
	defer ticker.Stop()

	for {
		for _, port := range fsm.TLSPorts() {
			err := r.checkPort(ctx, w.order.Load(), port)
			if err != nil && ctx.Err() == nil {
				r.cfg.Log.Warn("could not report the certificate of a server", "server", w.Access.Name, "error", err)
			}
		}

		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// checkPort reports the state of a port if the cluster has another one.
func (r *Role) checkPort(ctx context.Context, order *fsm.ServerAccess, port fsm.TLSPort) error {
	address := rest.PortAddress(*order, port)
	standsBy := order.Monitor != "" && order.Monitor != r.cfg.Node
	if order.Ports == nil || address == "" || standsBy {
		return nil
	}

	if !r.installing.TryRLock() { // the certificate may be only on trial
		return nil
	}
	defer r.installing.RUnlock()

	ctx, cancel := context.WithTimeout(ctx, portTimeout)
	defer cancel()

	known := *order.Ports.Of(port)
	report := &command.ObservePort{
		Server:   order.ID,
		Address:  order.Address,
		Port:     port,
		Observed: known,
	}
	ca := r.cfg.Host.describeFiles(&report.Observed, port)

	switch chain, err := rest.PresentedChain(ctx, address); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil:
		describeChain(report, chain, append(ca, order.TrustedCA.PEM...))
		report.Observed.Verified = rest.VerifyByCA(*order, chain) == nil
	case known.Error == "": // later errors may differ each time
		report.Observed.Error = shortText(err.Error())
	}

	if report.Observed == known {
		return nil
	}

	return r.cfg.Report(ctx, report)
}

// describeFiles sets the state of a port's files, and returns the contents of the CA's file.
func (h *Host) describeFiles(o *fsm.ObservedPort, port fsm.TLSPort) (ca []byte) {
	o.Lacks = h.whyCannotInstallOn(port)
	o.NoFiles = false
	o.CAFile = ""
	if o.Lacks != "" {
		return nil
	}

	files := h.Files(port)
	_, err := os.Stat(files.Cert)
	o.NoFiles = filename.IsAbsent(files.Cert, err)
	if files.CA == "" {
		return nil
	}

	ca, err = readIfPresent(files.CA)
	if err != nil { // the port then differs, but gets no installation
		o.Lacks = shortText("the agent can't read the file of the CA: " + err.Error())
	}

	o.CAFile = sesamsync.CADigest(ca)
	return append(ca, '\n')
}

// describeChain adds a presented chain to a report. Ports rarely send their root, so ca may supply it.
func describeChain(report *command.ObservePort, chain []*x509.Certificate, ca []byte) {
	o, leaf := &report.Observed, chain[0]
	first := pki.FirstToEnd(leaf, slices.Concat(chain[1:], fsm.ParseCertificates(ca)))
	o.Fingerprint, o.NotAfter = pki.Fingerprint(leaf), table.At(first.NotAfter)
	o.EndsFirst, o.Error = "", ""
	if first != leaf {
		o.EndsFirst = shortText(first.Subject.String())
	}

	report.NotBefore = table.At(leaf.NotBefore)
	for _, c := range chain {
		block := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
		if len(report.PEM)+len(block) > command.MaxChainBytes {
			break
		}

		report.PEM = append(report.PEM, block...)
	}
}

func shortText(text string) string {
	return fsm.Truncate(strings.ToValidUTF8(text, "?"), fsm.MaxMessage)
}

// onHost lets a node that is configured for a server on its own host reach it by any name of that host.
func (r *Role) onHost(ctx context.Context) context.Context {
	if r.cfg.Host.IniDir == "" {
		return ctx
	}
	return rest.AllowOwnHost(ctx)
}
