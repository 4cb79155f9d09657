package backup

import (
	"context"
	"fmt"

	"bcm/agent/description"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// describe stores the description in the order beside the repository of a backup that has a snapshot.
// It adds a failure to the outcome, and returns it. Orders of older managers have no description.
func (r *Role) describe(ctx context.Context, repo Repo, o fsm.Order, out *fsm.Outcome) *Warning {
	if o.Description == nil || out.Snapshot == "" {
		return nil
	}

	c, err := blob.NewClient(repo.HTTP, repo.URLs, repo.Namespace, blob.Options{Log: r.log.With("run", o.ID)})
	if err == nil {
		err = description.Store(blob.WithFence(ctx, blob.Fence(o.Fence)), c, o.Description)
	}
	if err == nil {
		return nil
	}

	failure := Warning{
		Path:   "the repository's description",
		Reason: fmt.Sprintf("not stored, so only a state that knows the repository can open it: %v", err),
	}

	out.Warnings = append(out.Warnings, warningTexts([]Warning{failure})...)
	out.Stats.Warnings++

	return &failure
}
