package plan

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Certify installs and renews HTTPS certificates: those of SEP sesam servers through the agents on
// their hosts, and those of managers through the managers themselves. It renews only certificates
// that the cluster has issued. Servers and managers are handled as two separate groups, called
// waves. The settings limit how many installations of each wave run at a time, including those that
// users requested, and the most urgent ones are renewed first. A failed renewal is retried after a
// pause, and one whose agent is offline waits for it. Neither blocks the others.
//
// A plan cannot generate keys, so its renewals are incomplete: the leader adds the signed
// certificate.
func Certify(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	for _, wave := range []string{fsm.RoleSesam, fsm.RoleManager} {
		waveCmds, later := certifyWave(v, now, wave)
		cmds, next = append(cmds, waveCmds...), earlier(next, later)
	}
	return cmds, next
}

func certifyWave(v *fsm.View, now time.Time, wave string) (cmds []fsm.Command, next time.Time) {
	freeSlots := v.RenewalLimit(wave) - v.CountInstallations(wave)
	pending, next := pendingInstalls(v, now, wave)
	for _, j := range pending {
		if freeSlots--; freeSlots < 0 {
			return cmds, next // the plan runs again when an installation ends
		}

		cmds = append(cmds, &command.AssignJob{
			ID:      j.job.ID,
			From:    j.job.Status,
			Attempt: j.job.Attempt,
			Node:    j.installerID,
		})
	}

	due, later := dueForRenewal(v, now, wave)
	for _, target := range due[:min(len(due), max(0, freeSlots))] {
		cmds = append(cmds, installCommand(target))
	}

	return cmds, earlier(next, later)
}

// installCommand returns the command that gives a target a new certificate, which the leader still
// has to add. variant distinguishes alternative certificates for the same target.
func installCommand(target fsm.CertificateTarget, variant ...string) *command.InstallKeyPair {
	installed := target.KeyPair()
	stamp := append([]string{target.Node.ID, installed.Certificate, strconv.Itoa(installed.Failures)}, variant...)
	return &command.InstallKeyPair{
		Job:       fsm.DeriveID(append(stamp, "job")...),
		RenewedID: installed.Certificate,
		Certificate: fsm.Certificate{
			Meta: table.Meta{ID: fsm.DeriveID(append(stamp, "pair")...)},
			Node: target.Node.ID,
		},
	}
}

// DistributeSharedCertificate distributes the certificate that an external authority has issued for
// all managers, in waves like [Certify]. The caller still has to add the certificate to the
// commands.
func DistributeSharedCertificate(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	shared := v.ACME().Certificate
	if shared == nil || !shared.NotAfter.Time().After(now) {
		return nil, time.Time{}
	}

	freeSlots := v.RenewalLimit(fsm.RoleManager) - v.CountInstallations(fsm.RoleManager)
	for target := range v.CertificateTargets(fsm.RoleManager) {
		installed := target.KeyPair()
		c, ok := v.Certificates.Get(installed.Certificate)
		upToDate := ok && c.Fingerprint == shared.Fingerprint
		if upToDate || !certifiable(v, target) {
			continue
		}

		if at := installed.RetryAt.Time(); at.After(now) {
			next = earlier(next, at)
			continue
		}

		if freeSlots--; freeSlots < 0 {
			break
		}

		cmd := installCommand(target, shared.Fingerprint)
		cmd.Certificate.Directory = shared.Directory
		cmds = append(cmds, cmd)
	}

	return cmds, next
}

// pendingInstall is a waiting job to install a certificate, and the node that can do it.
type pendingInstall struct {
	job         *fsm.Job
	installerID string
}

// pendingInstalls returns the jobs of a wave that a node could start now, the oldest first, and
// when the next one becomes ready.
func pendingInstalls(v *fsm.View, now time.Time, wave string) (pending []pendingInstall, next time.Time) {
	for _, j := range v.Jobs.Walk("certify", false, nil) {
		target, err := v.CertificateTarget(j.Server)
		if err != nil || target.InstallerRole() != wave || !j.Status.Waits() || installer(v, target) == "" {
			continue
		}

		if at := waitingJob(j).retryAt(maxRunRetryPause); at.After(now) {
			next = earlier(next, at)
			continue
		}

		pending = append(pending, pendingInstall{j, target.Via()})
	}

	slices.SortFunc(pending, func(a, b pendingInstall) int {
		return cmp.Or(cmp.Compare(a.job.CreatedAt, b.job.CreatedAt), cmp.Compare(a.job.ID, b.job.ID))
	})

	return pending, next
}

// dueForRenewal returns the targets of a wave whose certificates are due for renewal, in order of
// expiry, and when the next one becomes due.
func dueForRenewal(v *fsm.View, now time.Time, wave string) (due []fsm.CertificateTarget, next time.Time) {
	expiries, trust := make(map[string]table.Time), v.WantedTrust()
	for target := range v.CertificateTargets(wave) {
		installed := target.KeyPair()
		c, ok := v.Certificates.Get(installed.Certificate)
		if !ok || c.RenewAt() == 0 || c.Directory != "" || !certifiable(v, target) {
			continue
		}

		renewAt := c.RenewAt()
		if c.NotBefore.Sub(table.At(now)) > fsm.MaxClockSkew && !v.IsAheadOf(table.At(now)) {
			renewAt = 0 // it was issued by a clock that was ahead
		}

		if c.HasOtherSigner(trust) {
			renewAt = 0 // the CA is being rotated
		}

		if at := max(renewAt, installed.RetryAt).Time(); at.After(now) {
			next = earlier(next, at)
			continue
		}

		expiries[target.Node.ID] = c.NotAfter
		due = append(due, target)
	}

	slices.SortFunc(due, func(a, b fsm.CertificateTarget) int {
		return cmp.Or(cmp.Compare(expiries[a.Node.ID], expiries[b.Node.ID]), cmp.Compare(a.Node.ID, b.Node.ID))
	})

	return due, next
}

// certifiable reports whether a target could get a new certificate now.
func certifiable(v *fsm.View, target fsm.CertificateTarget) bool {
	if target.Server != nil && !target.Server.Reachable() {
		return false
	}
	return target.WhyUncertifiable() == "" && installer(v, target) != "" && v.Jobs.Count("certify", target.Node.ID) == 0
}

// installer returns the node that could install a certificate now. It returns "" if there is none,
// or if the target is in maintenance.
func installer(v *fsm.View, target fsm.CertificateTarget) string {
	if target.Node.Mode == fsm.Maintenance {
		return ""
	}
	return readyMonitor(v, target.Via())
}
