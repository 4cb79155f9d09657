package fsm

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/check"
	"bcm/fsm/remote"
	"bcm/fsm/setting"
)

// PairState is the state of the HTTPS certificate that the cluster has given a server or a
// manager.
type PairState struct {
	Certificate string `cbor:"certificate,omitempty"` // id of the certificate in use
	Failures    int    `cbor:"failures,omitempty"`    // in a row, to install the next one
	RetryAt     Time   `cbor:"retry_at,omitempty"`    // earliest time of the next automatic renewal
	Error       string `cbor:"error,omitempty"`       // of the last attempt
}

// Uncertifiable returns why the server cannot get another HTTPS certificate, "" when it
// can.
func (s *SesamServer) Uncertifiable() string {
	if s.Via == "" {
		return "no agent on its host is known; run one there with the role " + RoleSesam + ", and set it as the node that connects to the server (via)"
	}
	return s.Lacks[CanCertificates]
}

// RenewAt returns when an HTTPS certificate should be replaced: after two thirds of its
// lifetime. It returns 0 for certificates that are not renewed automatically.
func (c *Certificate) RenewAt() Time {
	if c.Kind != HTTPSCertificate || c.Imported {
		return 0
	}
	return c.NotBefore + (c.NotAfter-c.NotBefore)/3*2
}

// Jobs of this kind install an HTTPS certificate on a SEP sesam server or a manager.
const (
	CertifyJob   JobKind   = "certify"
	CertifyOrder OrderKind = "certify"
)

// CertifyPayload is what only installations of certificates have.
type CertifyPayload struct {
	noPayload
	Certificate string `cbor:"certificate,omitempty"` // id
}

func (*CertifyPayload) rule() jobRule {
	return jobRule{kind: CertifyJob, right: CertificatesWrite, role: RoleSesam,
		unfinished: "certify", key: func(j *Job) *string { return &j.Server }}
}

func (p *CertifyPayload) fillOrder(v *View, j *Job, o *Order) {
	toServer := o.setServer(v, j)
	if c, ok := v.Certificates.Get(p.Certificate); ok {
		if !toServer {
			o.Role = RoleManager // it is for the manager itself
		}
		o.Pair = &KeyPair{ID: c.ID, Fingerprint: c.Fingerprint, Certificate: c.PEM, Sealed: c.Sealed}
	}
}

func (*CertifyPayload) uncancellable(j *Job) string {
	if j.Status.Live() {
		return "the installation of a certificate cannot be cancelled once it has begun; install another one afterwards"
	}
	return ""
}

// InstallKeyPair gives a server or a manager an HTTPS certificate with its key, and creates an
// order for the node that can install them: the agent on the server's host, or the manager
// itself. The state keeps the sealed key until the order has ended.
type InstallKeyPair struct {
	Job         string      `cbor:"job"`
	Certificate Certificate `cbor:"certificate"`      // Node is the server or the manager
	Renews      string      `cbor:"renews,omitempty"` // id of the certificate that it renews automatically, as part of a wave
}

func (c *InstallKeyPair) auditObject() (noun, ref string) { return nodes.Name, c.Certificate.Node }

func (c *InstallKeyPair) apply(tx *Tx) (string, error) {
	cert := c.Certificate
	h, err := tx.CertificateTarget(cert.Node)
	if err != nil {
		return "", err
	}
	if err := checkNewID(tx.Certificates, "certificate", cert.ID); err != nil {
		return "", err
	}
	if err := checkNewID(tx.Jobs, "job", c.Job); err != nil {
		return "", err
	}
	is, wave := h.Pair().Certificate, h.InstallerRole()
	switch why := h.Uncertifiable(); {
	case why != "":
		return "", Errorf(Conflict, "%s cannot get a certificate: %s", h.Called(), why)
	case tx.Jobs.Count("certify", cert.Node) > 0:
		return "", Errorf(Conflict, "%s is getting another certificate at the moment", h.Called())
	case c.Renews != "" && c.Renews != is:
		return "", Errorf(Conflict, "%s has certificate %q, not %q", h.Called(), is, c.Renews)
	case c.Renews != "" && tx.Certifying(wave) >= tx.RenewRoom(wave):
		return "", Errorf(Conflict, "%d other certificates are being renewed at the moment, which is the limit", tx.Certifying(wave))
	}
	if err := cert.checkPair(); err != nil {
		return "", err
	}
	if cert.NotAfter <= tx.At {
		return "", invalidField("certificate", "it expired at %s", cert.NotAfter)
	}
	tx.dropPairs(cert.Node, is) // those that could not be installed
	cert.Kind, cert.InstalledAt, cert.Error = HTTPSCertificate, 0, ""
	put(tx, tx.Certificates, &cert)
	put(tx, tx.Jobs, &Job{Meta: Meta{ID: c.Job}, Run: Run{Status: Queued}, Kind: CertifyJob, By: tx.By, Server: cert.Node, CertifyPayload: CertifyPayload{Certificate: cert.ID}})
	tx.object = Object{Noun: nodes.Name, ID: h.Node.ID, Name: h.Node.Name}
	tx.detail = fmt.Sprintf("certificate %s, until %s", cert.ID, cert.NotAfter)
	return cert.ID, nil
}

// record records the result of an order to install a certificate. After a success,
// the cluster expects the new certificate from the server.
func (p *CertifyPayload) record(tx *Tx, j *Job, _ *Outcome) {
	h, err := tx.CertificateTarget(j.Server)
	is, ok := tx.Certificates.Get(p.Certificate)
	if err != nil || !ok {
		return // it has been removed since
	}
	cert, pair := *is, h.Pair()
	cert.Sealed = nil
	if j.Status == Succeeded || j.Status == Warning {
		pair = PairState{Certificate: cert.ID}
		cert.InstalledAt = tx.At
		if h.Server != nil {
			n, s := *h.Node, *h.Server
			n.NotAfter, s.Fingerprint = cert.NotAfter, cert.Fingerprint
			put(tx, tx.Nodes, &n)
			h.Server = &s
		}
		tx.dropPairs(j.Server, cert.ID)
	} else {
		pair.fail(tx.At, j.Error)
		cert.Error = cmp.Or(j.Error, string(j.Status))
	}
	h.setPair(tx, pair)
	put(tx, tx.Certificates, &cert)
}

// fail records that the next certificate could not be installed, and when it may be tried
// again automatically.
func (p *PairState) fail(at Time, why string) {
	p.Failures++
	p.RetryAt = at.Add(pairRetryDelay(p.Failures))
	p.Error = why
}

// PostponeKeyPair records that no certificate could be created for a server or a manager that
// was due for renewal. It then waits like one whose installation failed, because one
// failing server must not block the renewal of all others.
type PostponeKeyPair struct {
	Node   string `cbor:"node"`
	Renews string `cbor:"renews,omitempty"` // id of the certificate that it has
	Error  string `cbor:"error"`
}

func (c *PostponeKeyPair) auditObject() (noun, ref string) { return nodes.Name, c.Node }

func (c *PostponeKeyPair) apply(tx *Tx) (string, error) {
	h, err := tx.CertificateTarget(c.Node)
	if err != nil {
		return "", err
	}
	pair := h.Pair()
	if pair.Certificate != c.Renews {
		return "", Errorf(Conflict, "%s has certificate %q, not %q", h.Called(), pair.Certificate, c.Renews)
	}
	pair.fail(tx.At, check.Truncate(c.Error, maxMessage))
	h.setPair(tx, pair)
	tx.object = Object{Noun: nodes.Name, ID: h.Node.ID, Name: h.Node.Name}
	tx.detail = pair.Error
	return c.Node, nil
}

// trust records that a server shows another certificate. It may come from elsewhere, or it
// may be one that the cluster installed without getting the report, because the order was
// cancelled after its node was lost. In the latter case, it is renewed as usual.
func (tx *Tx) trust(n *Node, s *SesamServer) error {
	for j := range tx.Jobs.By("certify", s.ID) {
		return Errorf(Conflict, "server %s is getting another certificate; wait until that has ended, or cancel job %s if it cannot start", n.Name, j.ID)
	}
	s.Pair, n.NotAfter = PairState{}, 0
	for _, is := range slices.Collect(tx.Certificates.By("node", s.ID)) {
		if is.Kind == HTTPSCertificate && is.Fingerprint == s.Fingerprint {
			cert := *is
			cert.InstalledAt, cert.Error = tx.At, ""
			put(tx, tx.Certificates, &cert)
			s.Pair.Certificate, n.NotAfter = cert.ID, cert.NotAfter
		}
	}
	tx.dropPairs(s.ID, s.Pair.Certificate)
	return nil
}

// pairRetryDelay returns how long a server is left alone after so many failures in a row.
func pairRetryDelay(failures int) time.Duration {
	return calendar.PauseAfter(failures, time.Hour, setting.Day)
}

// checkPair returns an error for an HTTPS certificate that could not be installed.
func (c *Certificate) checkPair() error {
	if len(c.PEM) == 0 || len(c.Sealed) == 0 || !remote.IsFingerprint(c.Fingerprint) {
		return invalidField("certificate", "a certificate with its key and fingerprint is needed")
	}
	return nil
}

// dropPairs drops the HTTPS certificates of a server or a manager except one.
func (tx *Tx) dropPairs(holder, keep string) {
	for _, c := range slices.Collect(tx.Certificates.By("node", holder)) {
		if c.Kind == HTTPSCertificate && c.ID != keep {
			drop(tx, tx.Certificates, c.ID)
		}
	}
}

// CertificateTarget is a SEP sesam server or a manager whose HTTPS certificate comes from the
// cluster.
type CertificateTarget struct {
	Node   *Node
	Server *SesamServer // nil for a manager
}

// CertificateTarget finds the server or manager by the id of its node.
func (t *tables) CertificateTarget(id string) (CertificateTarget, error) {
	n, ok := t.Nodes.Get(id)
	if !ok {
		return CertificateTarget{}, notFound("node", id)
	}
	s, ok := t.Servers.Get(id)
	if !ok && !n.Has(RoleManager) {
		return CertificateTarget{}, Errorf(Conflict, "node %s is neither a SEP sesam server that was added to the grid nor a manager; it creates its own key and renews its certificate automatically", n.Name)
	}
	return CertificateTarget{n, s}, nil
}

// CertificateTargets yields the servers or managers whose certificates are renewed in the same
// waves: the servers for [RoleSesam], the managers for [RoleManager].
func (t *tables) CertificateTargets(wave string) iter.Seq[CertificateTarget] {
	return func(yield func(CertificateTarget) bool) {
		if wave == RoleManager {
			for n := range t.Nodes.By("role", RoleManager) {
				if !yield(CertificateTarget{Node: n}) {
					return
				}
			}
			return
		}
		for s := range t.Servers.All() {
			if n, ok := t.Nodes.Get(s.ID); ok && !yield(CertificateTarget{n, s}) {
				return
			}
		}
	}
}

// InstallerRole returns the role for which [tables.CertificateTargets] yields the target. Nodes with that
// role carry out its orders.
func (h CertificateTarget) InstallerRole() string {
	if h.Server == nil {
		return RoleManager
	}
	return RoleSesam
}

// Pair returns the state of its certificate.
func (h CertificateTarget) Pair() PairState {
	if h.Server == nil {
		return h.Node.Pair
	}
	return h.Server.Pair
}

// Via returns the node that installs its certificates, "" when there is none.
func (h CertificateTarget) Via() string {
	if h.Server == nil {
		return h.Node.ID
	}
	return h.Server.Via
}

// Called returns its kind and its name, for people.
func (h CertificateTarget) Called() string {
	if h.Server == nil {
		return "manager " + h.Node.Name
	}
	return "server " + h.Node.Name
}

// Uncertifiable returns why it cannot get another certificate, "" when it can.
func (h CertificateTarget) Uncertifiable() string {
	if h.Server == nil {
		return ""
	}
	return h.Server.Uncertifiable()
}

// setPair stores the state of its certificate.
func (h CertificateTarget) setPair(tx *Tx, p PairState) {
	if h.Server == nil {
		n := *h.Node
		n.Pair = p
		put(tx, tx.Nodes, &n)
		return
	}
	s := *h.Server
	s.Pair = p
	put(tx, tx.Servers, &s)
}

// RenewRoom returns how many certificates of a wave may be renewed at the same time.
func (t *tables) RenewRoom(wave string) int {
	n := t.Servers.Len()
	if wave == RoleManager {
		n = t.Nodes.Count("role", RoleManager)
	}
	return max(1, n*t.RenewalRule().Percent/100)
}

// Certifying returns how many certificates of a wave are being installed. Those that still
// wait for their node do not count.
func (t *tables) Certifying(wave string) (n int) {
	for _, j := range t.Jobs.Walk("certify", false, nil) {
		if h, err := t.CertificateTarget(j.Server); j.Status.Live() && err == nil && h.InstallerRole() == wave {
			n++
		}
	}
	return n
}
