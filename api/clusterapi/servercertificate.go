package clusterapi

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bcm/api/rest"
	"bcm/api/sesamapi"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
	"bcm/internal/textfile"
	"bcm/pki"
)

// allServers stands for all SEP sesam servers, also later ones.
const allServers = "*"

// CertificateRelease leaves the certificate of a port to a SEP sesam server.
type CertificateRelease struct {
	// Id or name of the server; * for the servers that are added later
	Node string `json:"node"`

	// rest (default) or data
	Port string `json:"port,omitempty"`
}

func releaseCertificate(c *rest.Call, in *CertificateRelease) error {
	port, err := parsePort(in.Port)
	if err != nil {
		return err
	}

	cmd := &command.HandBackKeyPair{Port: port}
	if in.Node != allServers {
		n, ok := c.View.Nodes.Find(in.Node)
		if !ok {
			return rest.Unknown("node", "node", in.Node)
		}
		cmd.Server = n.ID
	}

	_, err = c.Apply(cmd)
	return err
}

func parsePort(name string) (fsm.TLSPort, error) {
	for _, port := range fsm.TLSPorts() {
		if name == "" || name == port.Name() {
			return port, nil
		}
	}

	return "", rest.Invalid("port", "%q is neither rest nor data", name)
}

// parseCA checks the certificates of a CA in a field of a request, which may be empty.
func parseCA(field, text string, now time.Time) ([]byte, error) {
	if text == "" {
		return nil, nil
	}

	ca, err := pki.ParseAuthorities(textfile.Unindent([]byte(text)), now)
	if err != nil {
		return nil, rest.Invalid(field, "%v", err)
	}

	return ca, nil
}

// parseTrustedCA checks the CA and the name by which a server is trusted. Both may be empty.
func parseTrustedCA(text, name string, now time.Time) (fsm.TrustedCA, error) {
	if name != "" && !pki.IsHost(name) {
		return fsm.TrustedCA{}, rest.Invalid("trusted_name", "%q is neither a host name nor an IP address", name)
	}

	ca, err := parseCA("trusted_ca", text, now)
	return fsm.TrustedCA{PEM: string(ca), Name: name}, err
}

// newCertificateRow checks which fields of a request go together, and returns the row to fill in.
func newCertificateRow(in *PairInput, now time.Time) (fsm.Certificate, error) {
	port, err := parsePort(in.Port)
	row := fsm.Certificate{ID: pki.NewID(), Port: port, Imported: in.Certificate != ""}

	switch {
	case err != nil:
	case row.Imported != (in.Key != ""):
		err = rest.Invalid("key",
			"your own certificate needs its private key; omit both to have the cluster's CA issue one")
	case row.Imported && len(in.Hosts) > 0:
		err = rest.Invalid("hosts", "can't be set for your own certificate, which already contains its host names")
	case in.CA != "" && (!row.Imported || port != fsm.DataPort):
		err = rest.Invalid("ca", "can be set only for your own certificate of the data port")
	default:
		row.CA, err = parseCA("ca", in.CA, now)
	}

	return row, err
}

// wantedDataCA returns the CA that the cluster keeps on the data ports of some servers, so that a renewal keeps it too.
func wantedDataCA(v *fsm.View, servers []string) ([]byte, error) {
	var all []string
	for s := range v.Servers.All() {
		isMeant := func(ref string) bool {
			n, ok := v.Nodes.Find(ref)
			return ref == allServers || ok && n.ID == s.ID
		}

		hasNoFile := s.Ports.Data.CAFile == "" && s.DataKeyPair.Certificate == ""
		if slices.ContainsFunc(servers, isMeant) && !hasNoFile {
			wanted, _ := v.Certificates.Get(cmp.Or(s.DataKeyPair.Shared, s.DataKeyPair.Certificate))
			all = append(all, string(fsm.ValueOf(wanted).CA))
		}
	}

	if len(table.SortedSet(all)) > 1 {
		return nil, rest.Invalid("ca", "is needed, because the data ports of these servers have different CAs")
	}

	return []byte(cmp.Or(all...)), nil
}

// shareCertificate imports one certificate for several servers.
func shareCertificate(c *rest.Call, in *PairInput, row fsm.Certificate) (Certificate, error) {
	if !row.Imported {
		return Certificate{}, rest.Invalid("node",
			"only an imported certificate can serve several servers; have one issued for each server")
	}

	cmd := &command.ShareKeyPair{Certificate: row}
	for _, ref := range append([]string{in.Node}, in.MoreNodes...) {
		switch n, ok := c.View.Nodes.Find(ref); {
		case ref == allServers && len(in.MoreNodes) > 0:
			return Certificate{}, rest.Invalid("node", "give either * for all servers, or their names")
		case ref == allServers:
		case !ok:
			return Certificate{}, rest.Unknown("node", "node", ref)
		case !slices.Contains(cmd.Servers, n.ID):
			cmd.Servers = append(cmd.Servers, n.ID)
		}
	}

	if err := c.HTTPSIssuer.ImportFor(&cmd.Certificate, in.Certificate, in.Key, ""); err != nil {
		return Certificate{}, err
	}

	return applyCertificateCommand(c, cmd)
}

// describeSharing sets the servers of a shared certificate, and a status that sums up theirs.
func (out *Certificate) describeSharing(v *fsm.View, c *fsm.Certificate, now time.Time) {
	states := make(map[string]bool)
	for target := range v.CertificateTargets(fsm.RoleSesam) {
		target.Port = c.Port
		if target.KeyPair().Shared == c.ID {
			port := sesamapi.ShowPort(v, target, now)
			out.Servers = append(out.Servers, port)
			states[statusOnPort(port)] = true
		} else if c.ForAll {
			out.LeftOut = append(out.LeftOut, target.Node.Name)
		}
	}

	slices.Sort(out.LeftOut)
	slices.SortFunc(out.Servers, func(a, b sesamapi.PortCertificate) int { return cmp.Compare(a.Server, b.Server) })

	out.Node = allServers
	out.Current = true
	out.Status = "active"
	if !c.ForAll {
		out.Node = fsm.Plural(len(out.Servers), "server")
	}

	states["expired"] = c.NotAfter.Time().Before(now)
	for _, status := range []string{"unknown", "missing", "installing", "expired"} { // the last one counts
		if states[status] {
			out.Status = status
		}
	}
}

// describeUse corrects the status of a server's current certificate by the state of its port.
func (out *Certificate) describeUse(v *fsm.View, c *fsm.Certificate, now time.Time) {
	target, err := v.TargetOf(c)
	if err != nil || target.Server == nil || !out.Current || target.Observed().Fingerprint == "" {
		return
	}

	port := sesamapi.ShowPort(v, target, now)
	out.Servers, out.Current = []sesamapi.PortCertificate{port}, port.Presented == c.ID

	isTrusted := c.Fingerprint == target.Server.Fingerprint || target.Observed().Verified

	switch status := statusOnPort(port); {
	case out.Status != "active":
	case c.Observed && c.Port == fsm.RESTPort && !isTrusted:
		out.Status = "untrusted"
	case status == "unknown" || port.Wanted == c.ID:
		out.Status = status
	case !out.Current:
		out.Status = "replaced"
	}
}

// statusOnPort returns the status of the certificate that a port should present.
func statusOnPort(port sesamapi.PortCertificate) string {
	switch status := sesamsync.PortStatus(port.Status); {
	case status == sesamsync.PortInStep:
		return "active"
	case status == sesamsync.PortOwn:
		return "replaced"
	case status == sesamsync.PortUnknown:
		return "unknown"
	case port.Blocked:
		return "missing"
	}

	return "installing"
}

// certificateExpiry returns when the certificate of a node ends. For a server, it is that of its REST port.
func certificateExpiry(v *fsm.View, n *fsm.Node) table.Time {
	if s, ok := v.Servers.Get(n.ID); ok {
		return cmp.Or(s.Ports.REST.NotAfter, n.NotAfter)
	}
	return n.NotAfter
}

// noteLostNames tells the caller which of the names in use a new certificate lacks.
func noteLostNames(c *rest.Call, row *fsm.Certificate, names []string) {
	leaf := fsm.ParseCertificates(row.PEM)[0]
	lost := slices.DeleteFunc(table.SortedSet(names), func(name string) bool {
		return leaf.VerifyHostname(name) == nil || slices.Contains(leaf.DNSNames, name)
	})

	if len(lost) > 0 && c.View.Servers.Has(row.Node) {
		c.Notice("the new certificate is not valid for " + strings.Join(lost, ", ") +
			", unlike the present one; clients that use such a name will refuse it")
	}
}

// checkWildcards makes a person name the hosts that a wildcard has covered, because clients may use any of them.
func checkWildcards(leftOut, given []string) error {
	i := slices.IndexFunc(leftOut, func(name string) bool { return strings.HasPrefix(name, "*.") })
	if i < 0 || len(given) > 0 {
		return nil
	}

	return fsm.InvalidField("hosts", "the present certificate is valid for %s, and bcm issues no wildcards; "+
		"name the hosts that clients use", leftOut[i])
}
