package backupapi

import (
	"bcm/api/hiding"
	"bcm/api/rest"
	"bcm/fsm"
)

// This file hides the output of commands from users who may not see commands; see [fsm.QuoteOutput].

func showVisibleBackup(c *rest.Call, b *fsm.Backup) Backup {
	return rest.ShowTo(c, b, showBackup, redactBackup)
}

func redactBackup(c *rest.Call, _ *fsm.Backup, shown *Backup) {
	shown.hideOutput(c.Filter())
	shown.DrillError = c.Filter().Output(shown.DrillError)
}

func (r *Run) hideOutput(f *hiding.Filter) {
	if r.Error != nil {
		r.Error = new(f.Output(*r.Error))
	}
}

func (r *DrillReport) hideOutput(f *hiding.Filter) {
	hasOutput := r != nil && r.Check != nil && r.Check.Output != ""
	if hasOutput && !f.SeesCommands() {
		r.Check.Output = hiding.HiddenCommand
	}
}

func hideOutputInBackup(f *hiding.Filter, b *fsm.Backup) bool { return hideOutputInError(f, &b.Run) }

func hideOutputInJob(f *hiding.Filter, j *fsm.Job) bool { return hideOutputInError(f, &j.Run) }

func hideOutputInError(f *hiding.Filter, r *fsm.Run) bool {
	whole := r.Error
	r.Error = f.Output(whole)

	return r.Error != whole
}
