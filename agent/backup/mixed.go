package backup

import (
	"errors"
	"fmt"
	"strings"

	"bcm/fsm"
)

// explainMixed adds to the error of a restore what state it has left the target in. It adds the first replaced
// and removed paths to the problems, so that the job's log has them.
func explainMixed(o fsm.Order, stats *RestoreStats, err error) error {
	if err == nil || o.Restore.DryRun {
		return err
	}

	var counts []string
	for _, c := range stats.Changes {
		lost := c.Kind == fsm.ReplacedFile || c.Kind == fsm.RemovedFile
		if lost || c.Kind == fsm.NewFile || c.Kind == fsm.BesideFile {
			counts = append(counts, fmt.Sprintf("%d %s", c.Count, c.Kind))
		}
		if !lost {
			continue
		}

		for _, path := range c.Paths {
			stats.Problems = append(stats.Problems,
				Warning{Path: path, Reason: string(c.Kind) + " before the restore stopped"})
			stats.ProblemCount++
		}
	}

	advice := "restore again before you use it"
	if o.Restore.Undoes != "" {
		advice = "undo again before you use it"
	}

	isDamage := errors.Is(err, ErrCorrupt) || fsm.CauseOf(err) == fsm.CauseDamage
	if isDamage {
		advice = "restore another backup before you use it, or this one after bcm storage repository repair"
	}

	switch {
	case len(counts) > 0:
		return fmt.Errorf("%w; the target is now mixed: only some files are restored (%s), so %s",
			err, strings.Join(counts, ", "), advice)
	case o.Attempt > 1:
		return fmt.Errorf("%w; an earlier attempt may have left the target mixed", err)
	case o.Division != nil && stats.Dirs > 0:
		return fmt.Errorf("%w; the readers may have left the target mixed", err)
	case isDamage:
		return fmt.Errorf("%w; restore another backup, or this one after bcm storage repository repair", err)
	}

	return err
}
