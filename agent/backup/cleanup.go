package backup

import (
	"context"
	"strings"

	"bcm/agent"
	"bcm/fsm"
)

var _ agent.Cleaner = (*Role)(nil)

// CleanupOf returns what [Role.CleanUp] needs from an order, or nil if a backup leaves nothing to undo.
// The result has the names of the secrets, but not their values.
func (r *Role) CleanupOf(o fsm.Order) *fsm.Order {
	var source *fsm.Source
	if o.Kind == fsm.BackupOrder && o.Source != nil && o.Source.IsWorkload() {
		source = o.Source
	}

	options := fsm.ValueOf(o.Options)
	if source == nil && len(options.Post) == 0 {
		return nil
	}

	runner := runnerOf(o)
	commands := &fsm.CommandAccess{User: runner.User}
	for _, s := range runner.Secrets {
		commands.Secrets = append(commands.Secrets, fsm.OpenSecret{Name: s.Name})
	}

	return &fsm.Order{
		ID:       o.ID,
		Kind:     o.Kind,
		Role:     o.Role,
		Attempt:  o.Attempt,
		Client:   o.Client,
		Task:     o.Task,
		Options:  &fsm.TaskOptions{Post: options.Post, HookLimit: options.HookLimit},
		Source:   source,
		Commands: commands,
	}
}

// CleanUp undoes the changes of a backup that the end of the agent has interrupted, and runs the command after it.
func (r *Role) CleanUp(ctx context.Context, o fsm.Order) *fsm.Cleanup {
	if o.Source != nil {
		if err := r.engine.CleanUp(ctx, *o.Source); err != nil { // the next attempt tries again, and reports it
			r.log.Error("can't release the source of an interrupted backup", "run", o.ID, "error", err)
		}
	}
	if len(o.Options.Post) == 0 {
		return nil
	}

	h := hooksOf(o)

	var missing []string
	for _, s := range h.runner.Secrets {
		missing = append(missing, s.Name)
	}

	h.runner.Secrets = nil

	cleaned := h.cleanUp(ctx, fsm.Interrupted)
	if cleaned.Error != "" && len(missing) > 0 {
		cleaned.Error += " (after the restart of the agent, it ran without " + strings.Join(missing, ", ") + ")"
	}

	return cleaned
}
