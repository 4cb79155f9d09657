package alerts

import (
	"fmt"

	"bcm/api/naming"
	"bcm/fsm/catalog"
)

// checkKey reports a repository whose key is bad on a storage. It skips repositories that no client
// writes to any more.
func (a *collector) checkKey(r *catalog.Repository, repository naming.Object) {
	faults := r.CurrentKeyFaults()
	if len(faults) == 0 || a.View.CountWriters(r.ID) == 0 {
		return
	}

	fault := faults[0]
	if problem := r.KeyProblemOn(r.Storages[0]); problem != "" {
		fault = catalog.KeyFault{Storage: r.Storages[0], Problem: problem}
	}

	clients, storage := a.clientsOf(r), naming.Node(a.View, fault.Storage)
	p := problem{
		severity: critical,
		kind:     "repository_key",
		impact:   AtRisk,
		object:   repository,
		command:  "bcm client update " + shellQuote(clients[0]) + " --new-repository",
	}

	p.nextStep = "If another storage has the right key, keep it online: the cluster takes the key from there. " +
		"If this alert stays, let new backups go to a new repository; the old one is kept"

	switch fault.Problem {
	case catalog.KeyMissing:
		p.harm = fmt.Sprintf("The backups of %s on %s can't be opened", joinNames(clients), storage)
		p.cause = "The key file kopia.repository is missing or unusable there, and the cluster has not seen it yet"
	case catalog.KeyForeign:
		p.harm = fmt.Sprintf("Some backups of %s on %s may not be restorable, and no more can be stored there",
			joinNames(clients), storage)
		p.cause = "The repository has two keys. Earlier versions made a new one when a storage didn't find the first"
	case catalog.KeyBypassed:
		p.severity = warning
		p.harm = fmt.Sprintf("The backups of %s on %s can be opened only with the key that the cluster remembers",
			joinNames(clients), storage)
		p.cause = "The key file kopia.repository is missing there, or is another one"
		p.nextStep = "Run a backup, which puts a missing key file back. " +
			"If this alert stays, let new backups go to a new repository; the old one is kept"
	}

	a.add(p)
}
