package backup

import (
	"context"
	"strings"

	"bcm/agent"
	"bcm/fsm"
)

var _ agent.Cleaner = (*Role)(nil)

// CleanupOf returns what the command after a backup needs from an order, or nil if there is no such
// command. The result has the names of the secrets, but not their values.
func (r *Role) CleanupOf(o fsm.Order) *fsm.Order {
	if o.Conduct == nil || len(o.Conduct.Post) == 0 {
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
		Conduct:  &fsm.TaskOptions{Post: o.Conduct.Post, HookLimit: o.Conduct.HookLimit},
		Commands: commands,
	}
}

// CleanUp runs the command after a backup that the end of the agent has interrupted.
func (r *Role) CleanUp(ctx context.Context, o fsm.Order) *fsm.Cleanup {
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
