package metrics

import (
	"cmp"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// collectCertificates sends the metrics of the certificates of a node.
func collectCertificates(put emitFunc, v *fsm.View, n *fsm.Node) {
	expires := func(at table.Time, kind string) {
		if at != 0 {
			put("bcm_certificate_not_after_timestamp_seconds",
				"When a certificate of a node expires.", unixSeconds(at), "node", n.Name, "kind", kind)
		}
	}

	if !v.Servers.Has(n.ID) {
		expires(n.NotAfter, "member")
	}

	node, err := v.CertificateTarget(n.ID)
	if err != nil {
		return // it gets no HTTPS certificates
	}

	failures := 0
	for _, target := range node.Ports() {
		kind := cmp.Or(string(target.Port), string(fsm.HTTPSCertificate))
		expires(sesamsync.PortExpiry(v.Tables, target), kind)
		failures += target.KeyPair().Failures

		if c, ok := v.Certificates.Get(target.KeyPair().Certificate); ok {
			put("bcm_certificate_not_before_timestamp_seconds",
				"When the HTTPS certificate of a node became valid.",
				unixSeconds(c.NotBefore), "node", n.Name, "kind", kind)
		}
	}

	put("bcm_certificate_install_failures",
		"Consecutive failures to install the next HTTPS certificate of a SEP sesam server or a manager.",
		float64(failures), "node", n.Name)
}
