package model

import (
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
)

// LabelSummary describes the parameter that selects objects by a label.
const LabelSummary = "KEY=VALUE, or KEY for any value. If repeated, each key must have one of its values. " +
	"Tasks, backups and repositories also have the labels of their clients"

// HasLabel reports whether some labels have one that is written as in [LabelSummary].
func HasLabel(labels map[string]string, wanted string) bool {
	key, value, withValue := strings.Cut(wanted, "=")
	actual, ok := labels[key]

	return ok && (!withValue || actual == value)
}

// GroupLabels puts the wanted values of each key together, since an object can have only one of them.
func GroupLabels(wanted []string) [][]string {
	byKey := map[string][]string{}
	for _, label := range wanted {
		key := strings.SplitAfterN(label, "=", 2)[0]
		byKey[key] = append(byKey[key], label)
	}

	return slices.Collect(maps.Values(byKey))
}

// LabelsOfTask returns the labels of a task, and those of its client that the task doesn't set itself.
func LabelsOfTask(v *fsm.View, client, task string) (labels map[string]string) {
	if c, ok := v.Clients.Get(client); ok {
		labels = c.Labels
	}

	t, ok := v.Tasks.Get(task)
	if !ok || len(t.Labels) == 0 {
		return labels
	}

	labels = Labels(maps.Clone(labels))
	maps.Copy(labels, t.Labels)

	return labels
}

// LabelsOfRepository returns the labels of the clients of a repository.
func LabelsOfRepository(v *fsm.View, r *fsm.Repository) map[string]string {
	labels := map[string]string{}
	for c := range v.Clients.By("repository", r.ID) {
		maps.Copy(labels, c.Labels)
	}

	return labels
}
