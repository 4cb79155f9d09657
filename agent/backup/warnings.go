package backup

import (
	"strings"

	"bcm/fsm"
)

const (
	// maxWarnings is how many warnings an outcome contains as text.
	maxWarnings = 50
	// maxWarningBytes is the maximum length of each warning in an outcome.
	maxWarningBytes = 300
	// maxMissing is how many paths an outcome lists that are missing from a backup.
	maxMissing = 5
)

// warningTexts returns the first warnings as text of limited length. Each has a part of the reason:
// the API treats a text without a reason as a warning from the managers.
func warningTexts(all []Warning) []string {
	texts := make([]string, 0, min(len(all), maxWarnings))
	for _, w := range all[:min(len(all), maxWarnings)] {
		if len(w.String()) > maxWarningBytes {
			w.Path = w.Path[:min(len(w.Path), maxWarningBytes*2/3)]
		}
		texts = append(texts, truncateWarning(w.String()))
	}

	return texts
}

// truncateWarning cuts a text to the maximum length of a warning.
func truncateWarning(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), maxWarningBytes)], "\uFFFD")
}

// warningLogger returns a function that logs the warnings of a run on this node, because an outcome
// has no room for all of them. They are logged as info: the log writes a repeated warning only
// once.
func (r *Role) warningLogger(o fsm.Order) func(Warning) {
	return func(w Warning) {
		r.log.Info("warning of a run", "kind", o.Kind, "run", o.ID, "attempt", o.Attempt, "path",
			w.Path, "reason", w.Reason)
	}
}

// attachWarnings adds the compressed list of all warnings to an outcome.
func (r *Role) attachWarnings(out *fsm.Outcome, all []Warning) {
	if len(all) == 0 {
		return
	}

	paths := make([]fsm.ListedWarning, len(all))
	var missing []string
	for i, w := range all {
		paths[i] = fsm.ListedWarning{Path: w.Path, Reason: w.Reason}
		if w.Missing {
			missing = append(missing, truncateWarning(w.Path))
		} else if w.Partial {
			missing = append(missing, truncateWarning("the attributes of "+w.Path))
		}
	}

	packed, err := fsm.PackWarnings(paths)
	if err != nil {
		r.log.Error("the list of warnings can't be compressed", "error", err)
		return
	}

	packed.Omitted = max(packed.Omitted, out.Stats.Warnings-packed.Count)
	packed.Missing = int64(len(missing))
	packed.Paths = missing[:min(len(missing), maxMissing)]
	out.AllWarnings = &packed
}
