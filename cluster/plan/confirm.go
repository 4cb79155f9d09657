package plan

import (
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// confirmRetryPause is the time after a verification that has failed to confirm a prune.
const confirmRetryPause = time.Hour

// confirmPrune creates the verification after which the secondary copies of a repository delete what prunes have
// deleted. While backups are damaged, the copies keep it: it may heal them.
func (m *maintainPass) confirmPrune(r *fsm.Repository) {
	for _, c := range m.v.Copies(fsm.AllVolumes(m.v.Tables, r)...) {
		last, tried := m.v.Jobs.Get(c.Verification)
		if c.Pruned == 0 || tried && last.Status == fsm.Succeeded {
			continue
		}
		if m.isConfirming(r) || len(m.v.DamagedBackups(r.ID)) > 0 {
			return
		}
		if tried && last.FinishedAt.Add(confirmRetryPause).Time().After(m.now) {
			m.next = earlier(m.next, last.FinishedAt.Add(confirmRetryPause).Time())
			continue
		}

		job := &command.CreateJob{Kind: fsm.VerifyJob, Repository: r.ID, OnPrimary: true}
		job.ID = fsm.DeriveID("confirm", c.ID, fmt.Sprint(m.v.Epoch(), c.Index))
		if !m.v.Jobs.Has(job.ID) { // somebody has cancelled it
			m.cmds = append(m.cmds, job)
			return
		}
	}
}

// isConfirming reports whether a verification of the primary copies is unfinished.
func (m *maintainPass) isConfirming(r *fsm.Repository) bool {
	for j := range m.v.Jobs.By("open", r.ID) {
		if j.OnPrimary {
			return true
		}
	}

	return false
}
