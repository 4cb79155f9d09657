package plan

import "bcm/fsm"

// place returns the command that assigns a run to a node, or nil if the run must wait.
func (p *placePass) place(w waitingRun) fsm.Command {
	if j := w.job; j != nil {
		return p.unlessExcluded(j.Repository, j.Exclusive, func() fsm.Command { return p.placeJob(j) })
	}

	b := p.v.NextAttempt(w.backup)
	return p.unlessExcluded(b.Repository, false, func() fsm.Command { return p.placeBackup(b) })
}

// unlessExcluded keeps an exclusive prune and another run of its repository from starting in the same pass,
// whose decisions the view doesn't show yet.
func (p *placePass) unlessExcluded(volume string, exclusive bool, place func() fsm.Command) fsm.Command {
	repository := p.v.WholeRepository(volume)
	locked, used := p.begun[repository]
	if locked || used && exclusive {
		return nil
	}

	cmd := place()
	if cmd != nil {
		p.begun[repository] = exclusive
	}

	return cmd
}
