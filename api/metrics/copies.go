package metrics

import (
	"slices"
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// maxDetailedRepositories is the maximum number of repositories for which a scrape returns all
// metrics. Above it, only copies with problems have metrics: a series for each copy would take
// more memory and time than the rest of the manager.
const maxDetailedRepositories = 10_000

// recentScrubAge is shorter than the time after which a missing scrub raises an alert.
const recentScrubAge = 14 * 24 * time.Hour

// isHealthyCopy reports whether a storage's copy of a repository is complete, undamaged and
// recently scrubbed.
func isHealthyCopy(v *fsm.View, r *fsm.Repository, replica *fsm.RepositoryCopy) bool {
	return replica.Lost == 0 &&
		replica.Failures == 0 &&
		fsm.HasWholeVolumes(v.Tables, r, replica.Storage) &&
		(replica.ScrubbedAt == 0 || v.At.Sub(replica.ScrubbedAt) < recentScrubAge)
}

// collectCopies sends the metrics of the copies of repositories.
func (s *stateCollector) collectCopies(put emitFunc, v *fsm.View) {
	all := v.Repositories.Len() <= maxDetailedRepositories
	for r := range v.Repositories.All() {
		if r.HasData && r.Parent == "" && (all || health.CountCompleteCopies(v, r) < v.WantedCopies(r.ID)) {
			put("bcm_repository_copies_wanted",
				"Number of storages that should have a copy of a repository.",
				float64(v.WantedCopies(r.ID)), "repository", r.Name)
			put("bcm_repository_copies_whole",
				"Number of storages with a complete copy of a repository.",
				float64(health.CountCompleteCopies(v, r)), "repository", r.Name)
		}
	}

	for replica := range v.RepositoryCopies.All() {
		r, ok := v.Repositories.Get(replica.Repository)
		if !ok || !slices.Contains(r.Storages, replica.Storage) {
			continue
		}
		if !all && isHealthyCopy(v, r, replica) {
			continue
		}

		labels := []string{"repository", r.Name, "node", model.NodeName(v, replica.Storage)}
		put("bcm_copy_whole", "1 if a storage has a complete copy of a repository.",
			boolValue(fsm.HasWholeVolumes(v.Tables, r, replica.Storage)), labels...)
		put("bcm_copy_lost_blobs", "Blobs of a repository that a storage has lost.", float64(replica.Lost), labels...)
		put("bcm_copy_failures", "Consecutive failures of copies and scrubs.", float64(replica.Failures), labels...)

		if replica.AsOf != 0 {
			put("bcm_copy_as_of_timestamp_seconds",
				"A storage's copy contains everything that was stored before this time.",
				unixSeconds(replica.AsOf), labels...)
		}

		if replica.ScrubbedAt != 0 {
			put("bcm_storage_scrubbed_timestamp_seconds",
				"When a storage last checked all its data of a repository.", unixSeconds(replica.ScrubbedAt), labels...)
		}
	}
}

// collectStateCopies collects the metrics of copies of the state and of rehearsals.
func (s *stateCollector) collectStateCopies(put emitFunc, v *fsm.View) {
	c := v.StateCopies()
	put("bcm_state_copies_enabled", "1 if a passphrase for copies of the cluster's state is set.",
		boolValue(c.Key != nil))

	if c.Key == nil {
		return
	}

	seconds := func(t table.Time) float64 { return float64(t.Time().UnixMilli()) / 1000 }
	if c.Copy.At != 0 {
		put("bcm_state_copy_timestamp_seconds",
			"When the cluster's state was last copied to a storage.", seconds(c.Copy.At))
		put("bcm_state_copy_bytes", "Size of the newest copy of the cluster's state.", float64(c.Copy.Bytes))
		put("bcm_state_copy_storages",
			"Number of storages with the newest copy of the cluster's state.", float64(len(c.Copy.Storages)))
	}

	if at, ok := c.CopyLateAt(); ok {
		put("bcm_state_copy_overdue_timestamp_seconds",
			"When the next copy of the cluster's state becomes overdue.", seconds(at))
	}
	if c.Rehearsed != 0 {
		put("bcm_rehearsal_timestamp_seconds", "When a rehearsal of a recovery last succeeded.", seconds(c.Rehearsed))
	}

	put("bcm_rehearsal_failures", "Consecutive failures to rehearse a recovery.", float64(c.Rehearsing.Failures))
	if at, ok := c.RehearsalLateAt(); ok {
		put("bcm_rehearsal_overdue_timestamp_seconds",
			"When the next rehearsal of a recovery becomes overdue.", seconds(at))
	}
}
