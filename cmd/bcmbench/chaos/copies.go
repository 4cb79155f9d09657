package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"bcm/cmd/bcmbench/benchgrid"
	"bcm/cmd/bcmbench/process"
)

// repository is a repository as returned by the API.
type repository struct {
	Name     string
	Storages []string
	Copies   []struct {
		Storage, State string
		Error          *string
	}
}

// checkCopies waits until all copies are complete. Then it restores from each one while the
// repository's first storage is down.
func (v *verdict) checkCopies(ctx context.Context) error {
	var all []repository
	err := process.RetryUntilSuccess(ctx, checkTimeout, func() (err error) {
		if all, err = listAll[repository](ctx, v.run.grid, "/v1/repositories?sort=name"); err != nil {
			return err
		}
		return checkComplete(all)
	})

	if err != nil {
		v.addProblem(&v.stuck, "copies: %w", err)
		return nil
	}

	for _, client := range v.run.clients {
		i := slices.IndexFunc(all, func(r repository) bool { return r.Name == client })
		if i < 0 || len(all[i].Storages) < 2 {
			continue
		}

		v.replicatedRepositories++
		if err := v.restoreFromCopy(ctx, all[i], client); err != nil {
			return err
		}
	}

	return nil
}

// checkComplete returns an error for the first incomplete copy.
func checkComplete(all []repository) error {
	for _, r := range all {
		for i, c := range r.Copies {
			if i > 0 && c.State != "whole" {
				return fmt.Errorf("%s on %s is %s: %s", r.Name, c.Storage, c.State, deref(c.Error))
			}
		}
	}

	return nil
}

// restoreFromCopy restores the newest backup of a client while the repository's first storage is
// down.
func (v *verdict) restoreFromCopy(ctx context.Context, r repository, client string) (err error) {
	i := slices.IndexFunc(v.slots, func(s *slot) bool { return s.Client == client && s.succeeded() })
	n := slices.IndexFunc(v.run.grid.Nodes, func(n *benchgrid.Node) bool { return n.Name == r.Storages[0] })
	if i < 0 || n < 0 {
		return fmt.Errorf("nothing to restore of client %s from %v", client, r.Storages)
	}

	s, storage := v.slots[i], v.run.grid.Nodes[n]
	v.run.killer.setDown(storage.Process, true)
	defer v.run.killer.setDown(storage.Process, false)

	if err := storage.Kill(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, storage.Start()) }()

	err = process.RetryUntilSuccess(ctx, checkTimeout, func() error {
		var seen struct{ Status string }
		if err := v.run.grid.Call(ctx, http.MethodGet, "/v1/nodes/"+storage.Name, nil, &seen); err != nil {
			return err
		}
		if seen.Status != "offline" {
			return fmt.Errorf("%s is %s", storage.Name, seen.Status)
		}

		return nil
	})
	if err != nil {
		return err
	}

	if err := v.restore(ctx, s, "copied"); err != nil {
		v.addProblem(&v.differentTrees, "restore of backup %s from the copy on %s: %w", s.ID, r.Storages[1], err)
		return nil
	}

	v.equalTrees++
	v.restoresFromCopies++
	return nil
}

// checkReplicas checks that all managers have the same state and that the audit trail is
// intact.
func (v *verdict) checkReplicas(ctx context.Context) error {
	differ := 0
	err := process.RetryUntilSuccess(ctx, checkTimeout, func() error {
		seen := make(map[string]string)
		for _, m := range v.run.grid.Managers {
			s, err := m.State(ctx)
			if err != nil {
				return err
			}
			seen[s.Digest] = m.Name
		}

		if len(seen) != 1 {
			return fmt.Errorf("the managers' states differ: %v", seen)
		}

		return nil
	})
	if err != nil {
		v.addProblem(&differ, "%w", err)
	}

	var trail struct{ Intact bool }
	if err := v.run.grid.Call(ctx, http.MethodGet, "/v1/events/verify", nil, &trail); err != nil {
		return err
	}
	if !trail.Intact {
		v.addProblem(&differ, "the audit trail is not intact")
	}

	return nil
}
