package command

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// InstallKeyPair gives a server or a manager an HTTPS certificate with its key, and creates an
// order for the node that can install them: the agent on the server's host, or the manager
// itself. The state keeps a manager's sealed key until the order has ended, and a server's while it is wanted.
type InstallKeyPair struct {
	Job         string          `cbor:"job"`
	Certificate fsm.Certificate `cbor:"certificate"` // Node is the server or the manager
	// id of the certificate that it renews automatically, as part of a wave
	RenewedID string `cbor:"renews,omitempty"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *InstallKeyPair) AuditObject() (noun, ref string) {
	return fsm.NodeSchema.Name, c.Certificate.Node
}

// Apply refuses while the target gets another certificate, and renewals beyond the limit of a wave.
func (c *InstallKeyPair) Apply(tx *fsm.Tx) (string, error) {
	cert := c.Certificate
	target, err := tx.TargetOf(&cert)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Certificates, "certificate", cert.ID); err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Jobs, "job", c.Job); err != nil {
		return "", err
	}

	if err := checkCertifiable(tx, target); err != nil {
		return "", err
	}

	installed, wave := target.KeyPair().Certificate, target.InstallerRole()
	switch {
	case cert.CopyOf != "" && cert.CopyOf != target.KeyPair().Shared:
		return "", fsm.Errorf(fsm.Conflict, "%s no longer shares certificate %s", target.Description(), cert.CopyOf)
	case tx.Jobs.Count("certify", cert.Node) > 0:
		return "", fsm.Errorf(fsm.Conflict, "%s is getting another certificate at the moment", target.Description())
	case c.RenewedID != "" && c.RenewedID != installed:
		return "", fsm.Errorf(fsm.Conflict, "%s has certificate %q, not %q",
			target.Description(), installed, c.RenewedID)
	case c.RenewedID != "" && tx.CountInstallations(wave) >= tx.RenewalLimit(wave):
		return "", fsm.Errorf(fsm.Conflict, "%d other certificates are being renewed at the moment, which is the limit",
			tx.CountInstallations(wave))
	}

	if err := checkKeyPair(&cert); err != nil {
		return "", err
	}
	if cert.NotAfter <= tx.At {
		return "", fsm.InvalidField("certificate", "it expired at %s", cert.NotAfter)
	}

	dropUnwantedKeyPairs(tx, target)
	cert.Kind = fsm.HTTPSCertificate
	cert.InstalledAt = 0
	cert.Error = ""
	queueInstallation(tx, c.Job, &cert)

	pair := target.KeyPair()
	if pair.Shared != "" && cert.CopyOf == "" && c.RenewedID == "" { // the newer decision counts
		pair.Shared = ""
		setKeyPairState(tx, target, pair)
		dropUnusedShared(tx)
	}

	tx.Object = fsm.ObjectRef{
		Noun: fsm.NodeSchema.Name,
		ID:   target.Node.ID,
		Name: target.Node.Name,
	}

	tx.Detail = fmt.Sprintf("certificate %s, until %s", cert.ID, cert.NotAfter)
	return cert.ID, nil
}

// PostponeKeyPair records that no certificate could be created for a server or a manager that
// was due for renewal. It then waits like one whose installation failed, because one
// failing server must not block the renewal of all others.
type PostponeKeyPair struct {
	Node      string `cbor:"node"`
	RenewedID string `cbor:"renews,omitempty"` // id of the certificate that it has
	Error     string `cbor:"error"`

	Port fsm.TLSPort `cbor:"port,omitempty" since:"15"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *PostponeKeyPair) AuditObject() (noun, ref string) { return fsm.NodeSchema.Name, c.Node }

// Apply implements [fsm.Command].
func (c *PostponeKeyPair) Apply(tx *fsm.Tx) (string, error) {
	target, err := tx.CertificateTarget(c.Node)
	if err != nil {
		return "", err
	}

	target.Port = c.Port
	pair := target.KeyPair()
	if pair.Certificate != c.RenewedID {
		return "", fsm.Errorf(fsm.Conflict, "%s has certificate %q, not %q",
			target.Description(), pair.Certificate, c.RenewedID)
	}

	pair.Fail(tx.At, fsm.Truncate(c.Error, fsm.MaxMessage))
	setKeyPairState(tx, target, pair)
	tx.Object = fsm.ObjectRef{
		Noun: fsm.NodeSchema.Name,
		ID:   target.Node.ID,
		Name: target.Node.Name,
	}

	tx.Detail = pair.Error
	return c.Node, nil
}

// checkKeyPair returns an error for an HTTPS certificate that could not be installed.
func checkKeyPair(c *fsm.Certificate) error {
	if len(c.PEM) == 0 || len(c.Sealed) == 0 || !fsm.IsFingerprint(c.Fingerprint) {
		return fsm.InvalidField("certificate", "a certificate with its key and fingerprint is needed")
	}
	return nil
}

// checkCertifiable returns an error if the target can't get certificates.
func checkCertifiable(tx *fsm.Tx, target fsm.CertificateTarget) error {
	why := target.WhyUncertifiable()
	agent, hasAgent := tx.Nodes.Get(target.Via())

	switch {
	case target.Server == nil && target.Port != fsm.RESTPort:
		return fsm.InvalidField("port", "%s has no data port", target.Description())
	case target.Server != nil && target.Server.Disabled:
		why = "the server is disabled; enable it first"
	case target.Port == fsm.DataPort && hasAgent && agent.Predates(15):
		why = "node " + agent.Name + " is too old; upgrade it first"
	}

	if why != "" {
		return fsm.Errorf(fsm.Conflict, "%s cannot get a certificate: %s", target.Description(), why)
	}

	return checkTLSPort(target.Port)
}

// queueInstallation stores a certificate, and the job that installs it.
func queueInstallation(tx *fsm.Tx, job string, cert *fsm.Certificate) {
	fsm.Put(tx, tx.Certificates, cert)
	fsm.Put(tx, tx.Jobs, &fsm.Job{
		ID:             job,
		Run:            fsm.Run{Status: fsm.Queued},
		Kind:           fsm.CertifyJob,
		By:             tx.By,
		Server:         cert.Node,
		CertifyPayload: fsm.CertifyPayload{Certificate: cert.ID},
	})
}

// dropKeyPairs drops the matching HTTPS certificates of a server or a manager; nil matches all.
func dropKeyPairs(tx *fsm.Tx, node string, matches func(*fsm.Certificate) bool) {
	for _, c := range slices.Collect(tx.Certificates.By("node", node)) {
		if c.Kind == fsm.HTTPSCertificate && (matches == nil || matches(c)) {
			fsm.Drop(tx, tx.Certificates, c.ID)
		}
	}
}

// dropUnwantedKeyPairs drops the target's certificates that were replaced or could not be installed.
func dropUnwantedKeyPairs(tx *fsm.Tx, target fsm.CertificateTarget) {
	dropKeyPairs(tx, target.Node.ID, func(c *fsm.Certificate) bool {
		return c.Port == target.Port && !c.Observed && c.ID != target.KeyPair().Certificate
	})
}

// setKeyPairState stores the state of a target's HTTPS certificate.
func setKeyPairState(tx *fsm.Tx, target fsm.CertificateTarget, p fsm.KeyPairState) {
	if target.Server == nil {
		n := *target.Node
		n.KeyPair = p
		fsm.Put(tx, tx.Nodes, &n)
		return
	}

	s := *target.Server
	*s.KeyPairOf(target.Port) = p
	fsm.Put(tx, tx.Servers, &s)
}

// Bounds on the delay after failures.
const (
	ACMEMinDelay = 15 * time.Minute
	ACMEMaxDelay = 12 * time.Hour
)

// ACMERetryDelay returns the pause after so many failed requests in a row.
func ACMERetryDelay(failures int) time.Duration {
	return backoff.Delay(ACMEMinDelay, ACMEMaxDelay, failures)
}

// RecordACME records the progress and the result of a certificate request. Tokens are
// always replaced; other fields stay when they are not set. A change of the authority resets
// all state. A change of the domains keeps only the account.
type RecordACME struct {
	Directory      string            `cbor:"directory"`
	Domains        []string          `cbor:"domains"`
	RequestStarted bool              `cbor:"begun,omitempty"`
	Account        []byte            `cbor:"account,omitempty"`
	Tokens         map[string]string `cbor:"tokens,omitempty"`
	Certificate    *fsm.Certificate  `cbor:"certificate,omitempty"`
	Error          string            `cbor:"error,omitempty"` // why there is no certificate
	// after an error: the earliest time at which the authority may be asked again
	NotBefore table.Time `cbor:"not_before,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RecordACME) Apply(tx *fsm.Tx) (string, error) {
	if c.Directory == "" || len(c.Domains) == 0 {
		return "", fsm.InvalidField("directory", "an authority and domains are needed")
	}

	a := tx.ACME()
	if a.Directory != c.Directory {
		a = fsm.ACME{Directory: c.Directory}
	}

	if !slices.Equal(a.Domains, c.Domains) {
		a = fsm.ACME{
			Directory: c.Directory,
			Account:   a.Account,
			Domains:   c.Domains,
		}
	}

	if c.Account != nil {
		a.Account = c.Account
	}

	a.Tokens = maps.Clone(c.Tokens)
	switch cert := c.Certificate; {
	case c.RequestStarted:
		a.RetryAt = tx.At.Add(ACMEMinDelay) // in case the end of the request is never reported
		tx.Detail = "asked"
	case cert != nil:
		if err := checkKeyPair(cert); err != nil {
			return "", err
		}

		issued := *cert
		issued.Kind, issued.Directory = fsm.HTTPSCertificate, c.Directory
		a.Certificate = &issued
		a.Failures = 0
		a.Error = ""

		// a certificate that is already old when it is issued must not be replaced at once
		a.RetryAt = tx.At.Add(ACMEMinDelay)
		tx.Detail = "signed, until " + cert.NotAfter.String()
	case c.Error != "":
		a.Failures++
		a.RetryAt = max(tx.At.Add(ACMERetryDelay(a.Failures)), c.NotBefore)
		a.Error = fsm.Truncate(c.Error, fsm.MaxMessage)
		tx.Detail = fsm.Truncate(c.Error, fsm.MaxName)
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.ACMESetting, Value: table.MustEncode(a)})
	return fsm.ACMESetting, nil
}
