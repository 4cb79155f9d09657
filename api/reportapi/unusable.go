package reportapi

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
)

// maxNamedBackups is how many backups one line of problems names.
const maxNamedBackups = 5

// UnusableBackup is a backup that has stored data, but protects nothing today.
type UnusableBackup struct {
	ID string `json:"id"`

	// Its condition and flags, such as damaged, lost, given_up or disputed
	Reasons []string `json:"reasons"`
}

// unusableBackups returns those of a client that ended in a month, by task id and oldest first.
func (s selection) unusableBackups(m month, client string) map[string][]UnusableBackup {
	var found []*fsm.Backup
	for b := range s.view.Backups.By("client", client) {
		if b.IsStored() && m.has(b.FinishedAt) && !s.view.Condition(b).Usable && s.sees(b) {
			found = append(found, b)
		}
	}

	slices.SortFunc(found, fsm.CompareStart)
	byTask := map[string][]UnusableBackup{}
	for _, b := range found {
		task := cmp.Or(b.Task, client)
		byTask[task] = append(byTask[task], UnusableBackup{b.ID, s.view.Condition(b).Warnings()})
	}

	return byTask
}

// describeUnusable counts the unusable backups of a task, and names the first ones.
func (t ReportTask) describeUnusable() string {
	var names []string
	for _, b := range t.Unusable[:min(len(t.Unusable), maxNamedBackups)] {
		names = append(names, b.ID+" ("+inWords(strings.Join(b.Reasons, ", "))+")")
	}
	if more := len(t.Unusable) - len(names); more > 0 {
		names = append(names, "and "+fsm.Plural(more, "other"))
	}

	return fsm.Plural(len(t.Unusable), "unusable backup") + ": " + strings.Join(names, ", ")
}

func (t ReportTask) unusableIDs() string {
	var ids []string
	for _, b := range t.Unusable {
		ids = append(ids, b.ID)
	}

	return strings.Join(ids, " ")
}
