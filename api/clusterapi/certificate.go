package clusterapi

import (
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/openapi"
	"bcm/api/rest"
	"bcm/api/sesamapi"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/textfile"
	"bcm/pki"
)

// Certificate is the certificate of a node, or the HTTPS certificate of a manager or
// a SEP sesam server. The id of a node's certificate is its serial number in hexadecimal.
// Private keys are never shown.
type Certificate struct {
	rest.Meta

	// member or https
	Kind string `json:"kind"`

	// active, installing, failed, replaced, revoked or expired; for SEP sesam servers also missing,
	// untrusted or unknown
	Status string `json:"status"`

	// Name of the node; for a shared certificate, * or the number of servers
	Node string `json:"node"`

	Roles     []string   `json:"roles"`
	NotBefore time.Time  `json:"not_before"`
	NotAfter  time.Time  `json:"not_after"`
	RevokedAt *time.Time `json:"revoked_at"`

	// Whether the node uses this certificate now
	Current bool `json:"current"`

	PEM string `json:"pem"`

	// HTTPS only: SHA-256 fingerprint in hexadecimal
	Fingerprint string `json:"fingerprint,omitempty"`

	// HTTPS only: whether a user imported it. Other certificates are renewed automatically
	Imported bool `json:"imported,omitempty"`

	// HTTPS only: ACME directory of the external authority that signed it
	Directory string `json:"directory,omitempty"`

	// HTTPS only: time of the automatic renewal
	RenewAt *time.Time `json:"renew_at,omitempty"`

	// HTTPS only: when the server was first seen to use it
	InstalledAt *time.Time `json:"installed_at,omitempty"`

	// HTTPS only: why the installation failed
	Error string `json:"error,omitempty"`

	// Imported only: why clients may refuse it, such as a missing intermediate certificate
	Warning string `json:"warning,omitempty"`

	// SEP sesam servers only: rest or data
	Port string `json:"port,omitempty"`

	// Whether the server has it from elsewhere, so that the cluster only watches it
	Observed bool `json:"observed,omitempty"`

	// Whether it was imported for several servers. Each gets a copy with its own id
	Shared bool `json:"shared,omitempty"`

	// State of the ports that present it, or should
	Servers []sesamapi.PortCertificate `json:"servers,omitempty"`

	// Servers that don't get a certificate for all: their names don't fit, or they got another one later
	LeftOut []string `json:"left_out,omitempty"`
}

// PairInput installs an HTTPS certificate on a SEP sesam server or a manager.
type PairInput struct {
	// Id or name of the SEP sesam server or manager. With *, all servers for whose names an imported
	// certificate is valid get it, also later ones
	Node string `json:"node"`

	// Further SEP sesam servers that get the imported certificate
	MoreNodes []string `json:"more_nodes,omitempty"`

	// For SEP sesam servers: rest (default) or data
	Port string `json:"port,omitempty"`

	// For an imported certificate of the data port: contents of the CA's file, in PEM
	CA string `json:"ca,omitempty"`

	// Certificate to import, in PEM, followed by its chain; if empty, the CA of the cluster issues
	// one
	Certificate string `json:"certificate,omitempty"`

	// Private key of the imported certificate, in PEM
	Key string `json:"key,omitempty"`

	// Additional names and addresses for an issued certificate; the address of the node is always
	// included, and so are the names of a SEP sesam server's present certificate
	Hosts []string `json:"hosts,omitempty"`
}

// CA is the cluster's certificate authority.
type CA struct {
	// Id of the cluster
	Cluster string `json:"cluster"`

	// CA certificates that nodes and clients trust, in PEM
	PEM string `json:"pem"`

	// SHA-256 of the whole CA bundle, as in join tokens
	Pin string `json:"pin"`
}

func certificateTable(v *fsm.View) table.Table[fsm.Certificate] { return v.Certificates }
func certificateMeta(c *fsm.Certificate) *table.Meta            { return &c.Meta }

func showCertificate(a *rest.API, v *fsm.View, c *fsm.Certificate) Certificate {
	out := Certificate{
		Meta:        rest.MetaOf(&c.Meta),
		Kind:        certificateKind(c),
		Node:        model.NodeName(v, c.Node),
		Roles:       model.List(c.Roles),
		NotBefore:   c.NotBefore.Time(),
		NotAfter:    c.NotAfter.Time(),
		RevokedAt:   model.TimeOrNil(c.RevokedAt),
		Current:     isCurrent(v, c),
		PEM:         string(c.PEM),
		Fingerprint: c.Fingerprint,
		Imported:    c.Imported,
		Directory:   c.Directory,
		RenewAt:     model.TimeOrNil(c.RenewAt()),
		InstalledAt: model.TimeOrNil(c.InstalledAt),
		Error:       c.Error,
		Observed:    c.Observed,
		Shared:      c.IsShared(),
	}

	out.Warning = rest.CertificateWarning(v, c)

	switch {
	case c.RevokedAt != 0:
		out.Status = "revoked"
	case c.Error != "":
		out.Status = "failed"
	case c.Kind == fsm.HTTPSCertificate && c.InstalledAt == 0:
		out.Status = "installing"
	case c.NotAfter.Time().Before(a.Now()):
		out.Status = "expired"
	case !out.Current:
		out.Status = "replaced"
	default:
		out.Status = "active"
	}

	if c.IsShared() {
		out.Port = c.Port.Name()
		out.describeSharing(v, c, a.Now())
	} else if v.Servers.Has(c.Node) {
		out.Port = c.Port.Name()
		out.describeUse(v, c, a.Now())
	}

	return out
}

func certificateKind(c *fsm.Certificate) string {
	if c.Kind == fsm.MemberCertificate {
		return "member"
	}
	return string(c.Kind)
}

// isCurrent reports whether a certificate is in use.
func isCurrent(v *fsm.View, c *fsm.Certificate) bool {
	if c.Kind == fsm.HTTPSCertificate {
		target, err := v.TargetOf(c)
		return err == nil && (c.Observed || target.KeyPair().Certificate == c.ID)
	}

	n, ok := v.Nodes.Get(c.Node)
	return ok && n.Certificate == c.ID
}

// CertificateNoun defines certificates.
func CertificateNoun() rest.Noun[fsm.Certificate, Certificate] {
	return rest.Noun[fsm.Certificate, Certificate]{
		Name:        "certificates",
		Right:       fsm.CertificatesRead,
		OperationID: "listCertificates",
		Summary:     "List certificates",
		HasTopic:    true,
		Table:       certificateTable,
		Meta:        certificateMeta,
		Show:        showCertificate,
		DefaultSort: "not_after",
		Filters: []listing.Filter[fsm.Certificate]{
			rest.ByNode("node", func(c *fsm.Certificate, key string) bool { return c.Node == key }),
			{
				Name:          "kind",
				Summary:       "Purpose of the certificate",
				AllowedValues: []string{"member", "https"},
				Has:           func(c *fsm.Certificate, key string) bool { return certificateKind(c) == key },
			},
			listing.Bool("revoked", "Only revoked certificates, or only the others", func(c *fsm.Certificate) bool {
				return c.RevokedAt != 0
			}),
		},
		Orders: []listing.Order[fsm.Certificate]{
			listing.ByTime("not_after", "not_after", func(c *fsm.Certificate) table.Time { return c.NotAfter }),
			listing.ByComputedText("node", func(v *fsm.View, c *fsm.Certificate) string {
				return model.NodeName(v, c.Node)
			}),
			listing.ByComputedText("kind", func(_ *fsm.View, c *fsm.Certificate) string { return certificateKind(c) }),
			listing.ByCreation("", certificateMeta),
			listing.ByChange(certificateMeta),
		},
		MatchRelated: func(v *fsm.View, q string) func(c *fsm.Certificate) bool {
			nodes := model.NodesLike(v, q)
			return func(c *fsm.Certificate) bool { return nodes[c.Node] }
		},
		Routes: []rest.Route{
			rest.Post("/v1/certificates", fsm.CertificatesWrite, "createCertificate",
				"Issue or upload an HTTPS certificate for a SEP sesam server or a manager",
				rest.Create("/v1/certificates/", createCertificate)),
			rest.Get("/v1/certificates/{certificate}", fsm.CertificatesRead, "getCertificate",
				"Get a certificate", rest.Handle(getCertificate)),
			rest.Post("/v1/certificates/{certificate}/rotate", fsm.CertificatesWrite,
				"rotateCertificate", "Replace an HTTPS certificate issued by the cluster's CA",
				rest.CreateNoBody("/v1/certificates/", rotateCertificate)),
			rest.Post("/v1/certificates/{certificate}/revoke", fsm.CertificatesWrite,
				"revokeCertificate", "Revoke a certificate", rest.Handle(revokeCertificate)),
			rest.Post("/v1/certificates/release", fsm.CertificatesWrite, "releaseCertificate",
				"Leave the certificate of a port to a SEP sesam server", rest.NoContentJSON(releaseCertificate)),
			rest.Get("/v1/ca", openapi.Anyone, "getCA", "Get the cluster's CA certificate",
				rest.Handle(getCA)).Local(),
		},
	}
}

func getCertificate(c *rest.Call) (Certificate, error) {
	row, err := rest.Find(c.View.Certificates, "certificate", c.PathParam("certificate"))
	if err != nil {
		return Certificate{}, err
	}
	return showCertificate(c.API, c.View, row), nil
}

func revokeCertificate(c *rest.Call) (Certificate, error) {
	row, err := rest.Find(c.View.Certificates, "certificate", c.PathParam("certificate"))
	if err != nil {
		return Certificate{}, err
	}

	cmd := &command.RevokeCertificate{ID: row.ID}
	if err := c.CheckMajority(cmd); err != nil {
		return Certificate{}, err
	}
	if row, err = rest.ApplyAndGet(c, cmd, "certificate", certificateTable); err != nil {
		return Certificate{}, err
	}

	return showCertificate(c.API, c.View, row), nil
}

// createCertificate installs an HTTPS certificate on a SEP sesam server or a manager. It imports
// the given certificate and key, or has the cluster's CA issue a certificate.
func createCertificate(c *rest.Call, in *PairInput) (Certificate, error) {
	in.Certificate = string(textfile.Unindent([]byte(in.Certificate)))
	in.Key = string(textfile.Unindent([]byte(in.Key)))
	row, err := newCertificateRow(in, c.Now())
	if err == nil && row.Imported && row.Port == fsm.DataPort && row.CA == nil {
		row.CA, err = wantedDataCA(c.View, append([]string{in.Node}, in.MoreNodes...))
	}
	if err != nil {
		return Certificate{}, err
	}
	if in.Node == allServers || len(in.MoreNodes) > 0 {
		return shareCertificate(c, in, row)
	}

	target, err := findCertificateTarget(c, in.Node)
	if err != nil {
		return Certificate{}, err
	}

	row.Node, target.Port = target.Node.ID, row.Port
	hosts, leftOut := rest.CertificateHosts(c.View, target)
	if row.Imported {
		err = c.HTTPSIssuer.Import(&row, in.Certificate, in.Key, target)
	} else if err = checkWildcards(leftOut, in.Hosts); err == nil {
		err = c.HTTPSIssuer.Issue(c.View, &row, append(hosts, in.Hosts...))
	}

	if err != nil {
		return Certificate{}, err
	}

	noteLostNames(c, &row, append(hosts, leftOut...))
	return installCertificate(c, row)
}

// rotateCertificate replaces the certificate of a SEP sesam server or a manager. The cluster's
// CA issues the new one for the same names.
func rotateCertificate(c *rest.Call) (Certificate, error) {
	old, err := rest.Find(c.View.Certificates, "certificate", c.PathParam("certificate"))
	switch {
	case err != nil:
		return Certificate{}, err
	case old.Kind != fsm.HTTPSCertificate:
		return Certificate{}, fsm.Errorf(fsm.Conflict,
			"node %s renews its own certificate automatically; to block the node, revoke the certificate",
			model.NodeName(c.View, old.Node))
	case old.Directory != "":
		return Certificate{}, errManagedByACME
	case old.Observed || old.IsShared():
		return Certificate{}, fsm.Errorf(fsm.Conflict,
			"the cluster has not issued this certificate and can't rotate it; import a new one, or have one issued")
	case old.Imported:
		return Certificate{}, fsm.Errorf(fsm.Conflict,
			"this certificate of %s was imported and can't be rotated; import a new one, or have one issued",
			model.NodeName(c.View, old.Node))
	}

	row := fsm.Certificate{ID: pki.NewID(), Node: old.Node, Port: old.Port}
	if err := c.HTTPSIssuer.Next(c.View, &row, old); err != nil {
		return Certificate{}, err
	}

	return installCertificate(c, row)
}

func installCertificate(c *rest.Call, row fsm.Certificate) (Certificate, error) {
	return applyCertificateCommand(c, &command.InstallKeyPair{Job: pki.NewID(), Certificate: row})
}

func applyCertificateCommand(c *rest.Call, cmd fsm.Command) (Certificate, error) {
	installed, err := rest.ApplyAndGet(c, cmd, "certificate", certificateTable)
	if err != nil {
		return Certificate{}, err
	}

	return showCertificate(c.API, c.View, installed), nil
}

// errManagedByACME refuses to change a certificate that the managers would replace again at once.
var errManagedByACME = fsm.Errorf(fsm.Conflict,
	"the managers use a certificate from an external authority; remove https.acme from their configuration first")

// findCertificateTarget returns the SEP sesam server or manager with that id or name.
func findCertificateTarget(c *rest.Call, ref string) (fsm.CertificateTarget, error) {
	n, ok := c.View.Nodes.Find(ref)
	if !ok {
		return fsm.CertificateTarget{}, rest.Unknown("node", "node", ref)
	}

	target, err := c.View.CertificateTarget(n.ID)
	switch {
	case err != nil:
		return target, rest.Invalid("node", "%v", err)
	case target.Server == nil && c.ACME:
		return target, errManagedByACME
	}

	return target, nil
}

func getCA(c *rest.Call) (CA, error) {
	bundle := c.View.Setting(fsm.CACertificate)
	if bundle == nil {
		return CA{}, fsm.Errorf(fsm.Unavailable, "the cluster is not initialised yet; try again later")
	}

	pin, err := pki.Pin(bundle)
	if err != nil {
		return CA{}, err
	}

	return CA{
		Cluster: string(c.View.Setting(fsm.ClusterID)),
		PEM:     string(bundle),
		Pin:     pin,
	}, nil
}

// RenewHTTPSCertificate completes the command that renews an HTTPS certificate; see
// [rest.CertificateIssuer.Renew].
func RenewHTTPSCertificate(a *rest.API, v *fsm.View, cmd *command.InstallKeyPair) fsm.Command {
	return a.HTTPSIssuer.Renew(v, cmd)
}
