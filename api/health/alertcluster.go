package health

import (
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/backend"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// checkCluster reports problems of the managers as a group, such as a missing leader.
func (a *collector) checkCluster() {
	s := a.Status()
	cluster := a.clusterObject()
	a.checkACME(cluster)
	a.checkAuthority(cluster)
	a.checkStateCopies(cluster)
	a.checkRemovableDisks(cluster)
	a.checkRewind(cluster)
	a.checkTime(cluster, s)
	a.checkClocks()
	a.checkNotices(cluster)
	a.checkConnections(cluster, s.Members)

	a.checkMajority(cluster, s, a.checkManagers(s.Members))
}

// firstOutage returns since when a voter has been away, or 0 if none is.
func (a *collector) firstOutage(members []backend.Member) (first table.Time) {
	for _, m := range members {
		since := a.awaySince(m)
		if since != 0 && (first == 0 || since < first) {
			first = since
		}
	}

	return first
}

// catchUpTime is how long a manager may take to become healthy after it has come back.
const catchUpTime = time.Minute

// awaySince returns since when a voter has been offline or catching up, or 0 if it is neither.
// Catching up is the end of a reboot, about which nobody should be told.
func (a *collector) awaySince(m backend.Member) table.Time {
	n, ok := a.View.Nodes.Get(m.ID)
	switch {
	case !ok || !m.Voter:
		return 0
	case n.Status == fsm.Offline:
		return n.LastSeen
	case !m.Healthy && a.Now.Sub(n.UpdatedAt.Time()) < catchUpTime:
		return n.UpdatedAt
	}

	return 0
}

// checkManagers reports managers with a damaged state or with a full or nearly full disk. It
// returns true if these problems, restarts or maintenance explain all unhealthy voters.
func (a *collector) checkManagers(members []backend.Member) (explained bool) {
	unexplained := false
	for _, m := range members {
		p := problem{
			severity: critical,
			impact:   ImpactAtRisk,
			object:   model.ObjectOf(a.View.Nodes.Name(), m.ID, m.Name),
		}

		if m.Damaged {
			p.kind = alerttype.StateDiffers
			p.harm = m.Name + " can't lead and counts as failed"
			p.cause = "Its state differs from that of the other managers, because its memory or disk is faulty"
			p.nextStep = "Remove it, check its hardware, and let it join again with an empty directory"
			p.command = "bcm node remove " + advice.Quote(m.Name)
			a.add(p)
		}

		if m.Full != "" {
			p.kind = alerttype.ManagerDiskFull
			p.harm = m.Name + " accepts no changes and counts as failed"
			p.cause = capitalise(m.Full)
			p.nextStep = "Delete files there, or enlarge the file system. The manager then recovers by itself"
			p.command = ""
			a.add(p)
		} else if m.Low != "" {
			p.severity = warning
			p.kind = alerttype.ManagerDiskLow
			p.harm = m.Name + " will soon accept no changes and count as failed"
			p.cause = capitalise(m.Low)
			p.nextStep = "Delete files there, or enlarge the file system"
			p.command = ""
			a.add(p)
		}

		// Without a majority that can write, the state can't record the fault.
		n, ok := a.View.Nodes.Get(m.ID)
		if ok && m.DiskFault != "" && m.Full == "" && !n.Sick {
			a.reportSick(n, m.DiskFault)
		}

		if m.OtherCluster {
			a.reportOtherCluster(m)
		}

		if m.Voter && !m.Healthy {
			known := m.Damaged || m.HasDiskProblem() || m.Clock != "" || m.OtherCluster || a.isPlannedAbsence(m.ID)
			explained = explained || known
			unexplained = unexplained || !known
		}
	}

	return explained && !unexplained
}

// isPlannedAbsence reports whether a node is in maintenance, or was shut down and may just be
// restarting.
func (a *collector) isPlannedAbsence(id string) bool {
	n, ok := a.View.Nodes.Get(id)

	return ok && (n.Status == fsm.Left || n.Mode == fsm.Maintenance)
}

func capitalise(text string) string {
	if text == "" {
		return ""
	}

	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:]
}

// checkACME reports that an external authority does not sign the managers' certificate.
func (a *collector) checkACME(cluster model.Object) {
	acme := a.View.ACME()
	if acme.Error == "" || !a.ACME {
		return
	}

	harm := "Browsers warn about the certificate of the managers, which use their own"
	if acme.Certificate != nil && acme.Certificate.NotAfter.Time().After(a.Now) {
		harm = "Browsers will warn about the certificate of the managers when it expires at " +
			a.formatTime(acme.Certificate.NotAfter)
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.ACMEFailing,
		impact:   ImpactOther,
		object:   cluster,
		harm:     harm,
		cause: fmt.Sprintf("%s issued no certificate for %s: %s",
			acme.Directory, strings.Join(acme.Domains, ", "), acme.Error),
		nextStep: fmt.Sprintf(
			"Check https.acme in the configuration and the DNS records of the domains. The next attempt is at %s",
			a.formatTime(acme.RetryAt)),
	})
}

// checkApprovals reports changes that need the approval of a second user.
func (a *collector) checkApprovals() {
	for row := range a.View.Approvals.By("status", string(fsm.ApprovalPending)) {
		if row.StatusAt(table.At(a.Now)) != fsm.ApprovalPending || !a.Sees(row) {
			continue
		}

		by := strings.TrimPrefix(row.By, "user:")
		a.add(problem{
			severity: warning,
			kind:     alerttype.ApprovalPending,
			impact:   ImpactOther,
			object:   model.ObjectOf(a.View.Approvals.Name(), row.ID, row.Object.Name),
			since:    row.CreatedAt,
			harm:     "A change that " + by + " requested has not been made yet",
			cause:    "Another user must approve it, because " + row.Reason,
			nextStep: "Grant or deny it",
			command:  "bcm approval list",
		})
	}
}

func (a *collector) clusterObject() model.Object {
	return model.Object{Kind: "cluster", ID: string(a.View.Setting(fsm.ClusterID))}
}
