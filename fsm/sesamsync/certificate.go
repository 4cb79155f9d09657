package sesamsync

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// PortStatus says whether a port presents the certificate that the cluster wants there.
type PortStatus string

// The states of a port.
const (
	PortInStep     PortStatus = "in-step"
	PortOwn        PortStatus = "own" // the server has its certificate from elsewhere; the cluster only watches it
	PortInstalling PortStatus = "installing"
	PortDiffers    PortStatus = "differs"
	PortUnknown    PortStatus = "unknown"
)

// Each installation reloads the server. After maxRestores without a RestorePause between them, the cluster
// takes that pause, so that it doesn't fight another program over the files.
const (
	maxRestores  = 5
	RestorePause = time.Hour
)

// PortVerdict compares the wanted and the observed state of a port.
type PortVerdict struct {
	Status PortStatus
	Reason string
	Wanted *fsm.Certificate // nil if there is none; a shared one until the port has its copy

	// Only of a port that differs or waits for an installation:
	Obstacle string     // why the cluster can't install the certificate now
	RetryAt  table.Time // when the obstacle ends; 0 if time doesn't end it
}

// Explanation returns the reason and the obstacle as one text.
func (p *PortVerdict) Explanation() string {
	if p.Reason == "" || p.Obstacle == "" {
		return p.Reason + p.Obstacle
	}
	return p.Reason + "; " + p.Obstacle
}

// CADigest returns the value of [fsm.ObservedPort.CAFile] for the contents of a file.
func CADigest(pem []byte) string { return hex.EncodeToString(table.Digest(bytes.TrimSpace(pem))) }

// JudgePort compares a port of a server with the certificate that it should present.
func JudgePort(t *fsm.Tables, target fsm.CertificateTarget, now table.Time) PortVerdict {
	for j := range t.Jobs.By("certify", target.Node.ID) {
		c, ok := t.Certificates.Get(j.Certificate)
		if ok && c.Port == target.Port {
			return PortVerdict{Status: PortInstalling, Wanted: c, Obstacle: whyNoInstaller(t, target)}
		}
	}

	p := PortVerdict{Wanted: wantedCertificate(t, target, now)}
	p.Status, p.Reason = comparePort(t, target, p.Wanted)
	if p.Status == PortDiffers {
		p.Obstacle, p.RetryAt = findObstacle(t, target, p.Wanted, now)
	}

	return p
}

func wantedCertificate(t *fsm.Tables, target fsm.CertificateTarget, now table.Time) *fsm.Certificate {
	installed, _ := t.Certificates.Get(target.KeyPair().Certificate)
	shared, ok := t.Certificates.Get(target.KeyPair().Shared)
	if ok && shared.NotAfter > now && fsm.ValueOf(installed).CopyOf != shared.ID {
		return shared
	}

	return installed
}

func comparePort(t *fsm.Tables, target fsm.CertificateTarget, wanted *fsm.Certificate) (PortStatus, string) {
	seen := target.Observed()
	lostFiles := seen.NoFiles && target.Port == fsm.DataPort && target.Server.Reachable()
	unobserved := whyUnobserved(t, target)
	isPending := wanted != nil && wanted.IsShared() &&
		(seen.Fingerprint != wanted.Fingerprint || target.WhyUncertifiable() == "")

	switch {
	case isPending && (target.Server.Reachable() || (unobserved == "" && seen.Answers())):
		return PortDiffers, "the shared certificate is not installed yet"
	case unobserved != "":
		return PortUnknown, unobserved
	case seen.Error != "" && wanted != nil && lostFiles:
		return PortDiffers, "the file of its certificate is missing"
	case seen.Error != "":
		return PortUnknown, seen.Error
	case wanted == nil:
		return PortOwn, ""
	case seen.Fingerprint != wanted.Fingerprint && presentsRenewal(t, target, wanted):
		return PortOwn, "the certificate was renewed on the server, by the trusted CA"
	case seen.Fingerprint != wanted.Fingerprint:
		return PortDiffers, "it presents another certificate"
	case wanted.HasOtherSigner(t.WantedTrust()) && whyNoInstaller(t, target) != "":
		return PortDiffers, "its certificate is from the cluster's other CA"
	case seen.CAFile != "" && len(wanted.CA) > 0 && seen.CAFile != CADigest(wanted.CA):
		return PortDiffers, "the file of its CA differs"
	}

	return PortInStep, ""
}

// presentsRenewal reports whether a port presents a successor of an imported certificate. The certificate of
// an old image may end later too, but it began earlier.
func presentsRenewal(t *fsm.Tables, target fsm.CertificateTarget, wanted *fsm.Certificate) bool {
	presented := PresentedCertificate(t, target)
	if presented == nil || !wanted.Imported || !target.Observed().Verified {
		return false
	}

	return presented.NotBefore >= wanted.NotBefore && presented.NotAfter > wanted.NotAfter
}

// whyUnobserved returns why the cluster has no current report about a port, "" if it has one.
func whyUnobserved(t *fsm.Tables, target fsm.CertificateTarget) string {
	monitor, ok := t.Nodes.Get(target.Server.Monitor)

	switch {
	case target.Server.Disabled:
		return "the server is disabled"
	case t.ReplaysBefore(15):
		return "certificates are watched once all managers are upgraded"
	case target.Port == fsm.DataPort && target.Server.DataPortNumber() == 0:
		return "the number of the port is not set"
	case !ok:
		return "no node monitors the server"
	case monitor.Predates(15):
		return "node " + monitor.Name + " is too old to watch certificates; upgrade it"
	case *target.Observed() == fsm.ObservedPort{}:
		return "the port was not checked yet"
	}

	return ""
}

// whyNoInstaller returns why no node may install a certificate on a server now, "" if one may.
func whyNoInstaller(t *fsm.Tables, target fsm.CertificateTarget) string {
	via, ok := t.Nodes.Get(target.Via())

	switch {
	case target.Server.Disabled:
		return "the server is disabled"
	case target.Node.Mode == fsm.Maintenance:
		return "the server is in maintenance"
	case !ok:
		return target.WhyUncertifiable()
	case target.Port == fsm.DataPort && via.Predates(15):
		return "node " + via.Name + " is too old; upgrade it"
	case !via.CanMonitor():
		return "node " + via.Name + " is not available"
	}

	return ""
}

func findObstacle(
	t *fsm.Tables, target fsm.CertificateTarget, wanted *fsm.Certificate, now table.Time,
) (why string, until table.Time) {
	if why := cmp.Or(target.WhyUncertifiable(), target.Observed().Lacks, whyNoInstaller(t, target)); why != "" {
		return why, 0
	}

	pair, calmAt := target.KeyPair(), wanted.InstalledAt.Add(RestorePause)

	switch {
	case wanted.Imported && wanted.NotAfter <= now:
		return "the imported certificate has expired", 0
	case wanted.Imported && len(wanted.Sealed) == 0:
		return "the cluster doesn't have the key of the imported certificate; import it again", 0
	case wanted.ForAll && pair.Certificate == "" && len(ReachedThrough(t, target.Via())) > 1:
		return "node " + t.NodeName(target.Via()) + " connects to several servers, so its files may be " +
			"those of another one; import the certificate for this server by name", 0
	case pair.RetryAt > now:
		return "the last installation failed: " + cmp.Or(pair.Error, "it was cancelled"), pair.RetryAt
	case wanted.Restores >= maxRestores && calmAt > now:
		return "something on the server keeps replacing the certificate, so the cluster waits for an hour", calmAt
	}

	return "", 0
}

// PortExpiry returns the earliest end in the chain that a port was last known to present, 0 if there is none.
func PortExpiry(t *fsm.Tables, target fsm.CertificateTarget) table.Time {
	installed, _ := t.Certificates.Get(target.KeyPair().Certificate)
	return cmp.Or(target.Observed().NotAfter, fsm.ValueOf(installed).NotAfter)
}

// PresentedCertificate returns the row of the certificate that a port was last seen to present, or nil.
func PresentedCertificate(t *fsm.Tables, target fsm.CertificateTarget) *fsm.Certificate {
	for c := range t.Certificates.By("node", target.Node.ID) {
		matches := c.Kind == fsm.HTTPSCertificate && c.Fingerprint == target.Observed().Fingerprint
		if matches && c.Port == target.Port && (c.Observed || c.ID == target.KeyPair().Certificate) {
			return c
		}
	}

	return nil
}
