package plan

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Certify installs and renews HTTPS certificates: those of SEP sesam servers through the agents on
// their hosts, and those of managers through the managers themselves. It renews only certificates
// that the cluster has issued. Servers and managers are handled as two separate groups, called
// waves. The settings limit how many installations of each wave run at a time, including those that
// users requested, and the most urgent ones are renewed first. A failed renewal is retried after a
// pause, and one whose agent is offline waits for it. Neither blocks the others. A server that
// doesn't present its wanted certificate gets it before any renewal.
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

	due, later := dueInstalls(v, now, wave)
	busy := make(map[string]bool) // a server gets one certificate at a time
	for _, d := range due {
		if len(busy) < freeSlots && !busy[d.node] {
			busy[d.node] = true
			cmds = append(cmds, d.cmd)
		}
	}

	return cmds, earlier(next, later)
}

// installCommand returns the command that gives a target a new certificate, which the leader still
// has to add. variant distinguishes alternative certificates for the same target.
func installCommand(target fsm.CertificateTarget, variant ...string) *command.InstallKeyPair {
	installed := target.KeyPair()
	stamp := append([]string{target.Node.ID, installed.Certificate, strconv.Itoa(installed.Failures)}, variant...)
	if target.Server != nil { // the count of failures may start again
		stamp = append(stamp, strconv.FormatUint(target.Server.Index, 10))
	}

	return &command.InstallKeyPair{
		Job:       fsm.DeriveID(append(stamp, "job")...),
		RenewedID: installed.Certificate,
		Certificate: fsm.Certificate{
			Meta: table.Meta{ID: fsm.DeriveID(append(stamp, "pair")...)},
			Node: target.Node.ID,
			Port: target.Port,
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

// dueInstall is the next installation for a port.
type dueInstall struct {
	node   string
	cmd    fsm.Command // nil if none is needed, or possible
	at     table.Time  // when it is due, or the port should be judged again
	expiry table.Time  // of the certificate that it renews; 0 for a repair
}

// dueInstalls returns the installations of a wave that are due, the most urgent first, and when the next one
// becomes due.
func dueInstalls(v *fsm.View, now time.Time, wave string) (due []dueInstall, next time.Time) {
	trust := v.WantedTrust()
	for node := range v.CertificateTargets(wave) {
		for _, target := range node.Ports() {
			if !certifiable(v, target) {
				continue
			}

			d := nextInstall(v, target, trust, table.At(now))
			if d.at > table.At(now) {
				next = earlier(next, d.at.Time())
			} else if d.cmd != nil {
				due = append(due, d)
			}
		}
	}

	slices.SortStableFunc(due, func(a, b dueInstall) int {
		return cmp.Or(cmp.Compare(a.expiry, b.expiry), cmp.Compare(a.node, b.node))
	})

	return due, next
}

// nextInstall returns the repair of a port that differs, or else its renewal.
func nextInstall(v *fsm.View, target fsm.CertificateTarget, trust fsm.Trust, now table.Time) dueInstall {
	if target.Server != nil {
		switch verdict := sesamsync.JudgePort(v.Tables, target, now); {
		case verdict.Obstacle != "":
			return dueInstall{at: verdict.RetryAt}
		case verdict.Status == sesamsync.PortDiffers:
			return dueInstall{node: target.Node.ID, cmd: repairCommand(target, verdict.Wanted, now)}
		}
	}

	installed := target.KeyPair()
	c, ok := v.Certificates.Get(installed.Certificate)
	if !ok || c.RenewAt() == 0 || c.Directory != "" {
		return dueInstall{}
	}

	renewAt := c.RenewAt()
	if c.NotBefore.Sub(now) > fsm.MaxClockSkew && !v.IsAheadOf(now) {
		renewAt = 0 // it was issued by a clock that was ahead
	}

	hasOtherRoots := len(c.CA) > 0 && !bytes.Equal(c.CA, v.Setting(fsm.CACertificate))
	if c.HasOtherSigner(trust) || hasOtherRoots {
		renewAt = 0 // the CA is being rotated
	}

	return dueInstall{target.Node.ID, installCommand(target), max(renewAt, installed.RetryAt), c.NotAfter}
}

// repairCommand returns the command that gives a port its wanted certificate.
func repairCommand(target fsm.CertificateTarget, wanted *fsm.Certificate, now table.Time) fsm.Command {
	switch {
	case wanted.IsShared():
		cmd := installCommand(target, wanted.ID)
		cmd.Certificate.CopyOf = wanted.ID

		return cmd
	case !wanted.Imported && (len(wanted.Sealed) == 0 || wanted.RenewAt() <= now):
		return installCommand(target)
	}

	job := fsm.DeriveID(wanted.ID, strconv.FormatUint(wanted.Index, 10), "restore")
	return &command.RestoreKeyPair{ID: wanted.ID, Job: job}
}

// certifiable reports whether a target could get a new certificate now.
func certifiable(v *fsm.View, target fsm.CertificateTarget) bool {
	if target.Server != nil && !target.Server.Reachable() && !target.Observed().Answers() {
		return false
	}
	return target.WhyUncertifiable() == "" && installer(v, target) != "" && v.Jobs.Count("certify", target.Node.ID) == 0
}

// installer returns the node that could install a certificate now. It returns "" if there is none,
// or if the target is in maintenance or disabled.
func installer(v *fsm.View, target fsm.CertificateTarget) string {
	if target.Node.Mode == fsm.Maintenance || (target.Server != nil && target.Server.Disabled) {
		return ""
	}
	return readyMonitor(v, target.Via())
}
