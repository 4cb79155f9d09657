package configapi

import (
	"bcm/api/rest"
	"bcm/api/taskapi"
	"bcm/fsm"
)

// Confirmation says whether to make the changes of a request.
type Confirmation struct {
	// Only show what would change
	DryRun bool `json:"dry_run,omitempty"`

	// The digest of a dry run. If the changes are no longer the same, none is made
	Digest string `json:"digest,omitempty"`
}

// ApplyInput is a file with settings of the grid.
type ApplyInput struct {
	// The file, in the form of the export
	YAML string `json:"yaml"`

	// Also remove the objects that the file's sections don't have
	Prune bool `json:"prune,omitempty"`

	Confirmation
}

// TasksChange changes many tasks.
type TasksChange struct {
	Items []NamedTaskChange `json:"items"`

	Confirmation
}

// NamedTaskChange is the change of one task among many.
type NamedTaskChange struct {
	// Id or name of the task
	Task string `json:"task"`

	Change taskapi.TaskChange `json:"change"`
}

// Area defines the routes that change many objects.
func Area() rest.Area {
	return rest.Area{
		rest.Get("/v1/config", fsm.DataRead, "exportConfig",
			"Export settings, groups, links, accounts, schedules, clients, tasks, access lists and receivers as YAML",
			rest.Raw(yamlType, export)),
		rest.Post("/v1/config/apply", fsm.DataRead, "applyConfig",
			"Make the grid match an exported file; each change needs its own right and approval",
			rest.HandleJSON(apply)).Bulk(),
		rest.Patch("/v1/tasks", fsm.DataWrite, "updateTasks",
			"Update many tasks, or none if one change is refused", rest.HandleJSON(updateTasks)).Bulk(),
	}
}

func updateTasks(c *rest.Call, in *TasksChange) (Plan, error) {
	p, err := newPlanner(c)
	if err != nil {
		return Plan{}, err
	}

	named := map[string]bool{}
	for _, item := range in.Items {
		if item.Change.Secrets != nil {
			return Plan{}, rest.Invalid("secrets", "can only be changed for one task at a time")
		}

		before, err := tasks.get(p.trial, item.Task)
		if err != nil {
			return Plan{}, err
		}

		change := &plannedChange{kind: tasks, before: before}
		change.Action, change.Name = updateAction, before.name()
		change.step = tasks.step(tasks.update, change.Name, item.Change)
		task, exists := c.View.Tasks.Find(item.Task)
		if exists && !named[task.ID] { // the request's own change would count as somebody else's
			change.step.IfIndex = task.Index
			named[task.ID] = true
		}

		if err := p.rehearse(change); err != nil {
			return Plan{}, err
		}
	}

	return p.finish(in.Confirmation)
}
