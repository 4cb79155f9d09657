package health

import (
	"fmt"
	"slices"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/bytesize"
)

// rewindAlertLasts is how long an alert says that the state went back.
const rewindAlertLasts = 7 * 24 * time.Hour

// checkRewind reports that the state has lost changes without a restore or a recovery.
func (a *collector) checkRewind(cluster model.Object) {
	noticed, lostUntil := a.View.LastRewind()
	if noticed == 0 || noticed.Add(rewindAlertLasts) < table.At(a.Now) {
		return
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.StateWentBack,
		impact:   ImpactAtRisk,
		object:   cluster,
		since:    noticed,
		harm:     "The cluster's state went back: changes up to " + a.formatTime(lostUntil) + " or later are lost",
		cause: "The managers were started from an older image or copy of their directories. " +
			"Backups made since are still in their repositories",
		nextStep: "Repeat the lost changes, such as new tasks, holds and removed users. " +
			"The audit trail shows the last changes that are left",
		command: "bcm audit list",
	})
}

// checkFoundRepositories reports repositories that are newer than the state.
func (a *collector) checkFoundRepositories() {
	for f := range a.View.FoundRepositories.All() {
		if r, ok := a.View.Repositories.Get(f.ID); ok {
			a.checkAdopted(r, f)
		} else if a.View.AwaitsDecision(f) && fsm.MaySeeFound(a.Access, f) {
			a.checkUnknown(f)
		}
	}
}

// checkAdopted reports an adopted repository whose clients are missing in the state.
func (a *collector) checkAdopted(r *fsm.Repository, f *fsm.FoundRepository) {
	clients := a.View.LostClients(r.ID)
	if len(clients) == 0 || !a.Sees(r) {
		return
	}

	command := "bcm client add " + advice.Quote(clients[0])
	if !slices.Equal(clients, []string{r.Name}) {
		command += " --repository " + advice.Quote(r.Name)
	}

	p := problem{
		severity: warning,
		kind:     alerttype.RepositoryAdopted,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Repositories.Name(), r.ID, r.Name),
		since:    f.AdoptedAt,
		harm:     "No new backups go to repository " + r.Name + ", which has the backups of " + joinNames(clients),
		cause: "The cluster's state went back to a time before the repository existed. " +
			"Its backups are kept; bcm storage repository snapshots " + advice.Quote(r.Name) + " lists them",
		nextStep: "Add the client and its tasks again",
		command:  command,
	}

	if _, exists := a.View.Clients.Named(clients[0]); exists {
		p.severity, p.impact = notice, ImpactOther
		p.nextStep = "The client uses another repository now. Keep this one for as long as you need its backups"
		p.command = ""
	}

	a.add(p)
}

// checkUnknown reports a repository that takes space, but that nobody can use.
func (a *collector) checkUnknown(f *fsm.FoundRepository) {
	why := a.View.WhyNotAdopted(f)
	if why == "" {
		return // it is about to be adopted
	}

	var bytes int64
	var storages []string
	copies := a.View.UnknownCopies(f)
	for _, u := range copies {
		bytes += u.Used()
		storages = append(storages, model.NodeName(a.View, u.Storage))
	}

	slices.Sort(storages)
	p := problem{
		severity: warning,
		kind:     alerttype.RepositoryUnknown,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf("unknown-repositories", f.ID, f.Label()),
		since:    f.CreatedAt,
		harm: fmt.Sprintf("The cluster's state doesn't know repository %s, which has %s on %s",
			f.Label(), bytesize.Format(bytes), joinNames(slices.Compact(storages))),
		cause: "It is kept, but not adopted, because " + why,
		nextStep: "Start all storages, or restore a state that knows it. " +
			"If nobody needs its backups, bcm storage repository remove " + f.ID + " frees the space",
	}

	switch {
	case f.RemovedAt != 0:
		p.severity, p.impact = notice, ImpactOther
		p.nextStep = "Remove it again, so that these copies are deleted too"
		p.command = "bcm storage repository remove " + f.ID
	case f.IsDescribed() && copies[0].Repository == f.ID:
		p.nextStep, p.command = "Adopt it under a free name", "bcm storage repository adopt "+f.ID+" --name NAME"
	}

	a.add(p)
}
