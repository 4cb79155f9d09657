package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// MaxChainBytes limits a stored chain or bundle of certificates, in PEM.
const MaxChainBytes = 64 << 10

// ObservePort reports which certificate a port of a server presents.
type ObservePort struct {
	Server   string           `cbor:"server"`
	Address  string           `cbor:"address"` // of the server when it was checked
	Port     fsm.TLSPort      `cbor:"port,omitempty"`
	Observed fsm.ObservedPort `cbor:"observed"`

	// Only if the port has answered:
	PEM       []byte     `cbor:"pem,omitempty"`
	NotBefore table.Time `cbor:"not_before,omitempty"`
}

// Apply gives a certificate from elsewhere a row, so that it is listed like the others.
func (c *ObservePort) Apply(tx *fsm.Tx) (string, error) {
	n, old, err := findMonitoredServer(tx, c.Server)
	if err != nil {
		return "", err
	}
	if err := checkTLSPort(c.Port); err != nil {
		return "", err
	}
	if c.Address != old.Address {
		return "", fsm.Errorf(fsm.Conflict, "server %s has another address by now", n.Ref())
	}
	if len(table.MustEncode(c)) > 2*MaxChainBytes {
		return "", fsm.InvalidField("pem", "the report about the certificate is too large")
	}

	s := *old
	*s.Ports.Of(c.Port) = c.Observed
	if c.Observed.Answers() {
		c.recordCertificate(tx, &s, old.Ports.Of(c.Port).Fingerprint)
	}

	// Capabilities are reported only after a login, which may need the certificate first.
	if c.Port == fsm.RESTPort && c.Observed.Lacks == "" {
		s.MissingCapabilities = maps.Clone(s.MissingCapabilities)
		delete(s.MissingCapabilities, fsm.CanCertificates)
	}

	fsm.Put(tx, tx.Servers, &s)
	return s.ID, nil
}

func (c *ObservePort) recordCertificate(tx *fsm.Tx, s *fsm.SesamServer, previous string) {
	pair, presented := s.KeyPairOf(c.Port), c.Observed.Fingerprint
	wanted, isWanted := tx.Certificates.Get(pair.Certificate)
	dropKeyPairs(tx, s.ID, func(old *fsm.Certificate) bool {
		return old.Port == c.Port && old.Observed && old.Fingerprint != presented
	})

	if isWanted && wanted.Fingerprint == presented {
		if previous != "" && previous != presented { // it was repaired on the server
			pair.Failures = 0
			pair.RetryAt = 0
			pair.Error = ""
		}
		if c.Port == fsm.RESTPort {
			s.Fingerprint = presented
		}

		return
	}

	if isWanted && wanted.Fingerprint == previous {
		pair.RetryAt = 0 // the failure of another certificate must not delay the repair
	}

	row := fsm.Certificate{Meta: table.Meta{ID: fsm.DeriveID(s.ID, c.Port.Name(), presented)}, InstalledAt: tx.At}
	if stored, ok := tx.Certificates.Get(row.ID); ok {
		row = *stored
	}

	row.Node = s.ID
	row.Port = c.Port
	row.Kind = fsm.HTTPSCertificate
	row.Observed = true
	row.Fingerprint, row.PEM = presented, c.PEM
	row.NotBefore, row.NotAfter = c.NotBefore, c.Observed.NotAfter
	fsm.Put(tx, tx.Certificates, &row)
}

func checkTLSPort(port fsm.TLSPort) error {
	if !slices.Contains(fsm.TLSPorts(), port) {
		return fsm.InvalidField("port", "%q is neither rest nor data", port)
	}
	return nil
}

// forgetPort drops the observed state of a port. The monitoring node then reports it again.
func forgetPort(tx *fsm.Tx, s *fsm.SesamServer, port fsm.TLSPort) {
	*s.Ports.Of(port) = fsm.ObservedPort{}
	dropKeyPairs(tx, s.ID, func(c *fsm.Certificate) bool { return c.Port == port && c.Observed })
}

// recordInstallation returns the server after its agent has seen it present a certificate.
func recordInstallation(tx *fsm.Tx, target fsm.CertificateTarget, cert *fsm.Certificate) *fsm.SesamServer {
	n, s := *target.Node, *target.Server
	if cert.Port == fsm.RESTPort {
		n.NotAfter, s.Fingerprint = cert.NotAfter, cert.Fingerprint
		fsm.Put(tx, tx.Nodes, &n)
	}

	// An older report would start the installation again. Older agents send none.
	agent, hasAgent := tx.Nodes.Get(s.Via)
	if hasAgent && !agent.Predates(15) && !tx.ReplaysBefore(15) {
		*s.Ports.Of(cert.Port) = fsm.ObservedPort{Fingerprint: cert.Fingerprint, NotAfter: cert.NotAfter}
	}

	return &s
}

// RestoreKeyPair installs a certificate again on a server that has lost it.
type RestoreKeyPair struct {
	ID  string `cbor:"id"` // of the certificate
	Job string `cbor:"job"`
}

// Apply refuses unless the port still differs.
func (c *RestoreKeyPair) Apply(tx *fsm.Tx) (string, error) {
	stored, ok := tx.Certificates.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("certificate", c.ID)
	}

	n, s, err := findServer(tx, stored.Node)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Jobs, "job", c.Job); err != nil {
		return "", err
	}

	target := fsm.CertificateTarget{Node: n, Server: s, Port: stored.Port}
	if err := cmp.Or(checkCertifiable(tx, target), checkNotInstalling(tx, n), checkKeyPair(stored)); err != nil {
		return "", err
	}

	verdict := sesamsync.JudgePort(tx.Tables, target, tx.At)
	if verdict.Status != sesamsync.PortDiffers || verdict.Wanted.ID != c.ID {
		return "", fsm.Errorf(fsm.Conflict, "%s doesn't need certificate %s", target.Description(), c.ID)
	}

	cert := *stored
	if tx.At.Sub(cert.InstalledAt) >= sesamsync.RestorePause {
		cert.Restores = 0
	}

	cert.Restores++
	queueInstallation(tx, c.Job, &cert)
	tx.Detail = fmt.Sprintf("certificate %s, because %s", cert.ID, verdict.Reason)

	return cert.ID, nil
}

// HandBackKeyPair leaves the certificate of a port to the server. The cluster drops the key, and only
// watches the port. Nothing changes on the server.
type HandBackKeyPair struct {
	Server string      `cbor:"server,omitempty"` // id; "" stands for the servers that are added later
	Port   fsm.TLSPort `cbor:"port,omitempty"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *HandBackKeyPair) AuditObject() (noun, ref string) { return fsm.NodeSchema.Name, c.Server }

// Apply implements [fsm.Command].
func (c *HandBackKeyPair) Apply(tx *fsm.Tx) (string, error) {
	if err := checkTLSPort(c.Port); err != nil {
		return "", err
	}

	tx.Detail = c.Port.Name() + " port"
	if c.Server == "" {
		if endSharingWithAll(tx, c.Port, func(*fsm.Certificate) bool { return true }) == 0 {
			return "", fsm.Errorf(fsm.Conflict, "no certificate is shared with all servers for the %s", tx.Detail)
		}

		dropUnusedShared(tx)
		return "", nil
	}

	node, old, err := findServer(tx, c.Server)
	if err != nil {
		return "", err
	}
	if err := checkNotInstalling(tx, node); err != nil {
		return "", err
	}

	n, s := *node, *old
	*s.KeyPairOf(c.Port), *s.Ports.Of(c.Port) = fsm.KeyPairState{}, fsm.ObservedPort{}
	if c.Port == fsm.RESTPort {
		n.NotAfter = 0
	}

	fsm.Put(tx, tx.Nodes, &n)
	fsm.Put(tx, tx.Servers, &s)
	dropKeyPairs(tx, s.ID, func(cert *fsm.Certificate) bool { return cert.Port == c.Port })
	dropUnusedShared(tx)

	return s.ID, nil
}
