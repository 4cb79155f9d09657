package protection

import (
	"fmt"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/volumes"
)

// MaxCopyLag is how long a storage may lack data of a repository before its copy counts as missing.
const MaxCopyLag = 24 * time.Hour

// IncompleteSince returns since when a storage lacks data of a repository, or 0 if its copy is
// complete.
func IncompleteSince(v *fsm.View, r *catalog.Repository, storage string) fsm.Time {
	if v.HasCompleteCopy(r, storage) {
		return 0
	}

	replica, ok := v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, storage))
	if !ok || replica.AsOf == 0 {
		return r.UpdatedAt // when the storage was chosen
	}
	if replica.Lost > 0 {
		return replica.AsOf
	}

	var first fsm.Time // end of the first backup that the copy lacks
	for c := range v.Clients.By("repository", v.WholeRepository(r.ID)) {
		for b := range v.Backups.By("restorable", c.ID) {
			if b.FinishedAt > replica.AsOf && (first == 0 || b.FinishedAt < first) {
				first = b.FinishedAt
			}
		}
	}

	return first
}

// countCopies counts the copies of a client's data from which it could be restored now. The
// volume with the fewest decides.
func (e *evaluator) countCopies(c *Client, r *catalog.Repository) {
	fewest := len(r.Storages)
	for _, volume := range volumes.All(e.View.Tables, r) {
		c.Copies = 0
		e.countCopiesOfVolume(c, volume)
		fewest = min(fewest, c.Copies)
	}

	c.Copies = fewest
}

func (e *evaluator) countCopiesOfVolume(c *Client, r *catalog.Repository) {
	v := e.View
	var offline []string
	pending := 0 // storages that were chosen lately and get their first copy
	for _, storage := range r.Storages {
		n, ok := v.StorageNode(storage)
		since := IncompleteSince(v, r, storage)
		replica, began := v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, storage))
		outdated := since != 0 && since.Add(MaxCopyLag) < fsm.At(e.Now)

		switch {
		case !ok || outdated:
		case IsNodeMissing(n) || n.Bucket.Outage.Since != 0:
			offline = append(offline, n.Name)
		case since != 0 && (!began || replica.AsOf == 0):
			pending++
		default:
			c.Copies++
		}
	}

	switch {
	case c.Copies == 0 && len(offline) > 0:
		c.worsen(Unprotected, fmt.Sprintf("Its data can't be restored now, because %s is offline.",
			strings.Join(offline, " and ")))
	case c.Copies == 0:
		c.worsen(Unprotected, "No storage has a current copy of its data.")
	case c.Copies+pending < c.WantedCopies:
		c.worsen(AtRisk, fmt.Sprintf("Only %d of %d copies can be used.", c.Copies, c.WantedCopies))
	}
}
