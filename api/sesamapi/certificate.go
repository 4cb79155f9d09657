package sesamapi

import (
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// PortCertificate compares the certificate that a port of a SEP sesam server presents with the wanted one.
type PortCertificate struct {
	// Name of the server
	Server string `json:"server"`

	// rest or data
	Port string `json:"port"`

	// in-step, own (the server has its certificate from elsewhere), installing, differs or unknown
	Status string `json:"status"`

	// Explanation of the status
	Reason string `json:"reason,omitempty"`

	// Whether the cluster can't install the wanted certificate at present
	Blocked bool `json:"blocked,omitempty"`

	// Id of the certificate that the port should present
	Wanted string `json:"wanted,omitempty"`

	// Id of the certificate that the port was last seen to present
	Presented string `json:"presented,omitempty"`

	// SHA-256 fingerprint of the presented certificate
	Fingerprint string `json:"fingerprint,omitempty"`

	// The earliest end in the presented chain
	NotAfter *time.Time `json:"not_after,omitempty"`

	// Subject of the issuer that ends before the certificate itself
	EndsFirst string `json:"ends_first,omitempty"`
}

// ShowPort returns the state of the certificate of a server's port.
func ShowPort(v *fsm.View, target fsm.CertificateTarget, now time.Time) PortCertificate {
	verdict := sesamsync.JudgePort(v.Tables, target, table.At(now))

	return PortCertificate{
		Server:      target.Node.Name,
		Port:        target.Port.Name(),
		Status:      string(verdict.Status),
		Reason:      verdict.Explanation(),
		Blocked:     verdict.Obstacle != "",
		Wanted:      fsm.ValueOf(verdict.Wanted).ID,
		Presented:   fsm.ValueOf(sesamsync.PresentedCertificate(v.Tables, target)).ID,
		Fingerprint: target.Observed().Fingerprint,
		NotAfter:    model.TimeOrNil(sesamsync.PortExpiry(v.Tables, target)),
		EndsFirst:   target.Observed().EndsFirst,
	}
}

// addCertificates sets the fields about certificates and trust.
func (out *SesamServer) addCertificates(v *fsm.View, s *fsm.SesamServer, now time.Time) {
	out.DataPort = s.DataPortNumber()
	out.TrustedCA = s.TrustedCA.PEM
	out.TrustedName = s.TrustedCA.Name
	for _, ca := range fsm.ParseCertificates([]byte(s.TrustedCA.PEM)) {
		out.TrustedIssuers = append(out.TrustedIssuers, ca.Subject.String())
	}

	if server, err := v.CertificateTarget(s.ID); err == nil {
		for _, target := range server.Ports() {
			out.Certificates = append(out.Certificates, ShowPort(v, target, now))
		}
	}
}
