package backupapi

import (
	"bcm/api/hiding"
	"bcm/api/listing"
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

func backupScope(c *rest.Call) ([]listing.Condition[fsm.Backup], error) {
	scope, err := withoutUndoBackups(c)
	redact := func(b *fsm.Backup) bool { return redactError(c, &b.Run) }

	return append(scope, rest.SearchWithoutCommands(c, c.View.Backups, redact)...), err
}

func searchJobsWithoutOutput(c *rest.Call) []listing.Condition[fsm.Job] {
	redact := func(j *fsm.Job) bool { return redactError(c, &j.Run) }

	return rest.SearchWithoutCommands(c, c.View.Jobs, redact)
}

func redactError(c *rest.Call, r *fsm.Run) (hadOutput bool) {
	whole := r.Error
	r.Error = c.Filter().Output(whole)

	return r.Error != whole
}
