package command

import (
	"bytes"
	"slices"

	"bcm/fsm"
)

// ProposeKey asks for the creation of a repository, on whose storage a backup has found nothing.
// The first proposal wins. The node stores the key that its order then carries.
type ProposeKey struct {
	Backup string `cbor:"backup"`
	Key    []byte `cbor:"key"`
}

// Apply refuses a new key for a repository with backups.
func (c *ProposeKey) Apply(tx *fsm.Tx) (string, error) {
	r, err := repositoryOfRun(tx, c.Backup)
	if err != nil {
		return "", err
	}

	switch {
	case !tx.Backups.Has(c.Backup):
		return "", fsm.InvalidField("backup", "only a backup creates a repository")
	case len(c.Key) == 0 || len(c.Key) > fsm.MaxKeyBytes:
		return "", fsm.InvalidField("key", "must have between 1 and %d bytes", fsm.MaxKeyBytes)
	case r.Key != nil:
		return r.ID, nil
	case tx.HasBackups(r.ID):
		return "", fsm.Errorf(fsm.Conflict, "repository %s has backups, which a new key would not open", r.Ref())
	}

	changeRepository(tx, r.ID, func(r *fsm.Repository) { r.Key = c.Key })
	return r.ID, nil
}

// ReportKey reports what a run has found out about the key of its repository on a storage.
type ReportKey struct {
	Run     string         `cbor:"run"` // id of a backup or a job
	Storage string         `cbor:"storage"`
	Key     []byte         `cbor:"key,omitempty"` // the storage's key file, if it has opened the indexes
	Problem fsm.KeyProblem `cbor:"problem,omitempty"`
}

// Apply remembers the first key. Only a backup can replace it, and only before the first backup has
// ended: an older program, which doesn't ask the cluster, may have been faster to store its key.
func (c *ReportKey) Apply(tx *fsm.Tx) (string, error) {
	r, err := repositoryOfRun(tx, c.Run)
	if err != nil {
		return "", err
	}

	switch {
	case len(c.Key) > fsm.MaxKeyBytes:
		return "", fsm.InvalidField("key", "must have at most %d bytes", fsm.MaxKeyBytes)
	case c.Problem != "" && !slices.Contains(fsm.KeyProblems, c.Problem):
		return "", fsm.InvalidField("problem", "%q is no problem of a key", c.Problem)
	case !slices.Contains(r.Storages, c.Storage):
		return r.ID, nil // an old copy says nothing about the repository of today
	}

	key, problem := r.Key, c.Problem
	switch {
	case len(c.Key) == 0 || bytes.Equal(c.Key, key):
	case key == nil || tx.Backups.Has(c.Run) && !tx.HasBackups(r.ID):
		key = c.Key
	default:
		problem = fsm.KeyForeign
	}

	changeRepository(tx, r.ID, func(r *fsm.Repository) {
		r.Key = key
		r.KeyFaults = slices.DeleteFunc(r.CurrentKeyFaults(), func(f fsm.KeyFault) bool {
			return f.Storage == c.Storage
		})

		if problem != "" {
			r.KeyFaults = append(r.KeyFaults, fsm.KeyFault{Storage: c.Storage, Problem: problem})
		}
		if len(r.KeyFaults) == 0 {
			r.KeyFaults = nil
		}
	})

	return r.ID, nil
}

// repositoryOfRun returns the repository of a backup or job that the author is running.
func repositoryOfRun(tx *fsm.Tx, id string) (*fsm.Repository, error) {
	var run fsm.Run
	var repository string
	if b, ok := tx.Backups.Get(id); ok {
		run, repository = b.Run, b.Repository
	} else if j, ok := tx.Jobs.Get(id); ok {
		run, repository = j.Run, j.Repository
	}

	r, ok := tx.Repositories.Get(repository)
	if !ok || !run.Status.Live() || run.Node != tx.AuthorNode() {
		return nil, fsm.Errorf(fsm.Conflict, "run %s is not active on this node", id)
	}

	return r, nil
}
