package backup

import (
	"fmt"
	"slices"
	"time"

	"bcm/fsm"
)

// reportedHold is the age from which a prune warns that an unfinished backup holds it back. Shorter
// backups hardly add to its usual margins.
const reportedHold = 24 * time.Hour

// knownBackups returns what the order of a prune says about backups. Older managers only name snapshots.
func knownBackups(o fsm.Order) []fsm.KnownBackup {
	known := slices.Clone(o.Known)
	for _, id := range o.Expected {
		known = append(known, fsm.KnownBackup{Snapshot: id})
	}

	return known
}

func pruneOutcome(stats PruneStats) fsm.Outcome {
	out := fsm.Outcome{Forgotten: stats.Forgotten}
	out.Stats = fsm.Stats{Deleted: stats.Deleted, Young: stats.TooYoung, Unused: stats.Unused}
	if stats.HeldFor >= reportedHold {
		out.Stats.Warnings = 1
		out.Warnings = []string{fmt.Sprintf(
			"held back: backup %s began %d hours ago and has not ended; "+
				"unused data that it may need is kept until it ends or is cancelled",
			stats.HeldBy, int(stats.HeldFor.Hours()))}
	}

	return out
}
