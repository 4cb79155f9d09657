package kopia

import (
	"fmt"

	"bcm/agent/backup"
)

// checkAllRead keeps an undo backup from saving a snapshot that lacks something.
func (b *backupRun) checkAllRead() error {
	warnings, _ := b.warnings.All()
	for _, w := range warnings {
		if w.Missing || w.Partial {
			lacking := b.src.Omissions([]backup.Warning{w})
			return fmt.Errorf("%w: %s: %s", backup.ErrSource, lacking[0].Path, w.Reason)
		}
	}

	return nil
}
