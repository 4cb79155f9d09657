package catalog

import (
	"time"

	"bcm/fsm/options"
	"bcm/fsm/run"
	"bcm/fsm/table"
)

// RetentionDecision says whether a backup is kept, and why.
type RetentionDecision struct {
	Backup  *Backup
	Keep    bool
	Reasons []string // such as "daily 3 of 7"; empty when the backup is not kept
}

// ApplyRetention says for each good backup of a task, the newest first, whether a retention keeps
// it at a moment; see [options.Retention.Keep].
func ApplyRetention(
	r options.Retention,
	newestFirst []*Backup,
	zone *time.Location,
	at table.Time,
) []RetentionDecision {
	seen := make([]options.Candidate, len(newestFirst))
	for i, b := range newestFirst {
		seen[i] = options.Candidate{
			StartedAt: b.StartedAt.Time(),
			Complete:  b.Status == run.Succeeded,
			Anomaly:   b.Anomaly != "",
			Protected: b.ProtectionReason(at),
		}
	}

	kept := make([]RetentionDecision, len(newestFirst))
	for i, reasons := range r.Keep(seen, zone, at.Time()) {
		kept[i] = RetentionDecision{newestFirst[i], len(reasons) > 0, reasons}
	}

	return kept
}
