package backup

import (
	"fmt"
	"time"

	"bcm/fsm"
)

// reportedHold is the age from which a prune warns that an unfinished backup holds it back. Shorter
// backups hardly add to its usual margins.
const reportedHold = 24 * time.Hour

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
