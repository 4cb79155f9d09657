package command

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// detectAnomaly returns what is suspicious about the result of a backup compared with the last
// good one of its task, "" when nothing is. Without this check, a share that was not
// mounted or a truncated dump would look like a success. sizes is nil if the agent reports none.
// dispute is the result of [recordMachine], and escape that of [judgeLinks].
func detectAnomaly(tx *fsm.Tx, b *fsm.Backup, sizes *fsm.Sizes, dispute, escape string) string {
	last := lastNormalBackup(tx, b, math.MaxInt64)
	if b.Task != "" && sizes != nil && max(len(sizes.Paths), len(sizes.Mounts)) <= fsm.MaxSizes {
		b.Sizes = sizes
	}

	if dispute != "" {
		return dispute // the sizes are compared once a person has accepted the machine
	}

	var found []string
	compared := last
	measured, baseline := measuredBackups(tx, b)
	isCleanUp := fsm.ValueOf(b.Screening).IsCleanUp
	if baseline != nil {
		found = b.Sizes.Anomalies(withoutTotalsIf(isCleanUp, baseline.Sizes))
		if compared = baseline; !b.Sizes.Covers(baseline.Sizes) {
			compared = nil // the source was changed on purpose, so its sum says nothing
		}
	}

	if isCleanUp {
		compared = nil
	}
	if sum := tx.SourceOf(b).Anomaly(b, compared); sum != "" {
		found = append([]string{sum}, found...)
	}
	found = withFindings(found, b.Screening)
	if why := detectReinstallation(tx, b, last); why != "" {
		found = append([]string{why}, found...)
	}
	if escape != "" {
		found = append([]string{escape}, found...)
	}

	if len(found) == 0 {
		dropSizes(tx, measured)
		return ""
	}

	return describeAnomalies(tx, found, last)
}

// withoutTotalsIf returns sizes that still show an empty path or a missing file system.
func withoutTotalsIf(isWanted bool, sizes *fsm.Sizes) *fsm.Sizes {
	if !isWanted {
		return sizes
	}

	reduced := *sizes
	reduced.Paths = slices.Clone(sizes.Paths)
	for i, p := range reduced.Paths {
		reduced.Paths[i].Files, reduced.Paths[i].Bytes = min(p.Files, 1), 0
	}

	return &reduced
}

// withFindings adds what the comparison of the files has found. An attack comes first, since lists cut the text.
func withFindings(bySizes []string, s *fsm.Screening) []string {
	if s.LooksEncrypted() {
		return append(s.Anomalies(), bySizes...)
	}

	return append(bySizes, s.Anomalies()...)
}

// lastNormalBackup returns the newest other backup of a task up to a time that is not suspicious, or nil.
func lastNormalBackup(tx *fsm.Tx, b *fsm.Backup, until table.Time) *fsm.Backup {
	return newestNormal(tx.Backups.By("good", b.Task), b, until)
}

func newestNormal(all iter.Seq[*fsm.Backup], b *fsm.Backup, until table.Time) (last *fsm.Backup) {
	for old := range all {
		isNormal := old.ID != b.ID && old.Anomaly == "" && old.StartedAt <= until
		if isNormal && (last == nil || old.StartedAt > last.StartedAt) {
			last = old
		}
	}

	return last
}

// measuredBackups returns the other backups of a task that have sizes, and the newest of them that is not
// suspicious. A deleted one still tells what the source had. There are none if b has no sizes.
func measuredBackups(tx *fsm.Tx, b *fsm.Backup) (all []*fsm.Backup, baseline *fsm.Backup) {
	if b.Sizes == nil {
		return nil, nil
	}

	for old := range tx.Backups.By("task", b.Task) {
		if old.Sizes == nil || old.ID == b.ID {
			continue
		}

		all = append(all, old)
		if old.Anomaly == "" && (baseline == nil || old.FinishedAt > baseline.FinishedAt) {
			baseline = old
		}
	}

	return all, baseline
}

// dropSizes removes sizes that no comparison needs any more, so that they don't grow with the history.
func dropSizes(tx *fsm.Tx, backups []*fsm.Backup) {
	for _, old := range backups {
		b := *old
		b.Sizes = nil
		fsm.Put(tx, tx.Backups, &b)
	}
}

// maxAnomalies is how many findings the text of an anomaly has.
const maxAnomalies = 5

func describeAnomalies(tx *fsm.Tx, found []string, last *fsm.Backup) string {
	if more := len(found) - maxAnomalies; more > 0 {
		found = append(found[:maxAnomalies], "and "+fsm.Plural(more, "more path"))
	}

	if last != nil {
		t, ok := tx.Tasks.Get(last.Task)
		if ok && t.NarrowedAt > last.StartedAt {
			found = append(found, "the paths, excludes or command of the task were changed in between")
		}
	}

	return fsm.Truncate(strings.Join(found, "; "), fsm.MaxMessage)
}

// warnOfOldAgent adds to an outcome that the node ignored options of the source.
func warnOfOldAgent(tx *fsm.Tx, b *fsm.Backup, o *fsm.Outcome) {
	n, ok := tx.Nodes.Get(b.Node)
	if !ok || o.Snapshot == "" {
		return
	}

	if mistake, harmful := tx.SourceOf(b).Misread(n); mistake != "" {
		o.AddRemark(fmt.Sprintf("node %s runs version %s, which %s; update it", n.Name, n.Version, mistake), harmful)
	}
}
