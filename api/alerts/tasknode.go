package alerts

import (
	"fmt"

	"bcm/api/naming"
	"bcm/fsm/catalog"
	"bcm/fsm/placement"
)

// checkTaskNodes reports problems of tasks with the nodes that run them.
func (a *collector) checkTaskNodes() {
	for t := range a.View.Tasks.All() {
		a.checkPostCommand(t)
		a.checkRemovedNodes(t)
	}
}

// checkPostCommand reports that the command after a backup failed the last time.
func (a *collector) checkPostCommand(t *catalog.Task) {
	failure := t.CleanupFailure
	if failure == nil || len(t.Post) == 0 || !a.Sees(t) {
		return
	}

	node := naming.Node(a.View, failure.Node)
	a.add(problem{
		severity: warning,
		kind:     "post_command_failed",
		impact:   Other,
		object:   naming.ObjectOf(a.View.Tasks.Name(), t.ID, t.Name),
		since:    failure.At,
		related:  relatedObject(a.View.Backups.Name(), failure.Backup, t.Name),
		harm:     fmt.Sprintf("Task %s did not clean up on %s, so a service may still be stopped", t.Name, node),
		cause:    capitalise(failure.Error),
		nextStep: "Check the machine and fix the cause, then run the task again",
		command:  "bcm task run " + shellQuote(t.Name),
		action:   runTaskAction(t),
	})
}

// checkRemovedNodes reports a task that may only run on nodes that were removed.
func (a *collector) checkRemovedNodes(t *catalog.Task) {
	why := placement.WhyNoNodeLeft(a.View, t)
	if why == "" || !t.Enabled || !a.Sees(t) {
		return
	}

	a.add(problem{
		severity: critical,
		kind:     "task_without_node",
		impact:   AtRisk,
		object:   naming.ObjectOf(a.View.Tasks.Name(), t.ID, t.Name),
		harm:     fmt.Sprintf("Task %s can't back up %s any more", t.Name, naming.Client(a.View, t.Client)),
		cause:    capitalise(why),
		nextStep: "Choose another backup manager for it",
		command:  fmt.Sprintf("bcm task update %s --node NAME", shellQuote(t.Name)),
	})
}
