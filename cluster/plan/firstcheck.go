package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// firstCheckAt returns when a new repository or task gets its first scrub or drill: within a day, so that a bad
// disk or an unusable backup doesn't stay unnoticed for a whole interval. The key spreads the checks of objects that
// were created together. The first hour is left to the first backups, and the last one to the check itself.
func firstCheckAt(created table.Time, key string) time.Time {
	const spread = fsm.Day - 2*time.Hour

	return created.Add(time.Hour + time.Duration(hash(fsm.DeriveID("first check", key))%uint64(spread))).Time()
}

// dueFirstDrill returns the id of a task's first drill in its client's repository, and whether to create it. After
// the first interval, the regular drills suffice.
func (m *maintainPass) dueFirstDrill(t *fsm.Task) (id string, due bool) {
	client, _ := m.v.Clients.Get(t.Client)
	r, ok := m.v.Repositories.Get(fsm.ValueOf(client).Repository)
	if !ok || m.settings.DrillEvery <= fsm.Day {
		return "", false
	}

	created := max(t.CreatedAt, r.CreatedAt)
	id = fsm.DeriveID("first drill", t.ID, r.ID)
	if m.v.Jobs.Has(id) || m.now.After(created.Add(m.settings.DrillEvery).Time()) {
		return "", false
	}

	newest := fsm.FirstUnsuspicious(m.v.GoodBackups(t.ID))
	if newest == nil || newest.Repository != r.ID {
		return "", false
	}

	for j := range m.v.Jobs.By("backup", newest.ID) {
		if j.Kind == fsm.DrillJob {
			return "", false
		}
	}

	at := firstCheckAt(created, id)
	if at.After(m.now) {
		m.next = earlier(m.next, at)
	}

	return id, !at.After(m.now)
}
