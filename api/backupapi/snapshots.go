package backupapi

import (
	"context"
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
	"bcm/pki"
)

// RepositoryRestoreInput restores a snapshot directly from a repository, even if the cluster
// has no backup for it.
type RepositoryRestoreInput struct {
	// Id of the snapshot, as listed by the repository
	Snapshot string `json:"snapshot"`

	// Read the repository as it was at this time
	AsOf *time.Time `json:"as_of,omitempty"`

	// Id or name of the storage to read from; defaults to any available one
	Storage string `json:"storage,omitempty"`

	// Path in the snapshot; / by default
	Path string `json:"path,omitempty"`

	// Id or name of the backup manager to restore on
	Node string `json:"node"`

	// Absolute path on that node; empty with disk
	Target string `json:"target"`

	// Rule for overwriting existing files: never (default), always or if-newer
	Overwrite string `json:"overwrite,omitempty"`

	// Owners of restored files: number (default) keeps the ids, name finds users and groups of the
	// same name on the node
	Owners string `json:"owners,omitempty"`

	// Replace and remove files without storing them first, so that the restore can't be undone
	NoUndo bool `json:"no_undo,omitempty"`

	// Paths to leave alone: whole paths on the client, or patterns as in the excludes of a task
	Exclude []string `json:"exclude,omitempty"`

	// Fail before the first change if the target has too little room; true by default
	CheckRoom *bool `json:"check_room,omitempty"`

	// Number of backup managers that write the files together, or auto; 1 by default. Each must have
	// the target mounted at the same path
	Readers *model.Readers `json:"readers,omitempty"`

	model.WorkloadTarget
}

// SnapshotArea defines the access to snapshots that the cluster may not know.
func SnapshotArea() rest.Area {
	sourceParams := []rest.Param{
		{
			Name:    "as_of",
			Kind:    "string",
			Summary: "Show the state at this time (RFC 3339); default: now",
		},
		{
			Name:    "storage",
			Kind:    "string",
			Summary: "Id or name of the storage to read from; default: any available storage",
		},
	}

	fileParams := append(sourceParams[:2:2], rest.Param{
		Name:    "path",
		Kind:    "string",
		Summary: "Path in the snapshot; default: /",
	})

	return rest.Area{
		rest.Get("/v1/repositories/{repository}/snapshots", fsm.BackupsRead, "listSnapshots",
			"List the snapshots in a repository", rest.Handle(listSnapshots), sourceParams...),
		rest.Get("/v1/repositories/{repository}/snapshots/{snapshot}/files", fsm.DataWrite,
			"listSnapshotFiles", "List a directory in a snapshot", rest.HandleLongList(listSnapshotFiles),
			append(fileParams, directoryParams()...)...).Audited(fsm.BrowseAction),
		rest.Post("/v1/repositories/{repository}/restore", fsm.BackupsRestore,
			"restoreRepository", "Restore a snapshot from a repository",
			rest.StartJob("/v1/restores/", restoreRepository)),
	}
}

// storedRepository returns the addresses and credentials of the repository in the path, now or as
// of an earlier time.
func storedRepository(c *rest.Call) (backend.Stored, error) {
	r, err := rest.Find(c.View.Repositories, "repository", c.PathParam("repository"))
	if err != nil {
		return backend.Stored{}, err
	}
	if err := c.MustSee(c.View.GuardsOfAllData(r.ID)); err != nil {
		return backend.Stored{}, err
	}
	if err := fsm.CheckWholeRepository(c.View.Tables, r); err != nil {
		return backend.Stored{}, err
	}
	if c.Files == nil {
		return backend.Stored{}, fsm.Errorf(fsm.Unavailable,
			"this manager can't read repositories; ask another manager")
	}

	storage := ""
	if ref := c.Query.Get("storage"); ref != "" {
		n, ok := c.View.Nodes.Find(ref)
		if !ok || !c.View.HasDataOf(r, n.ID) {
			return backend.Stored{}, fsm.InvalidField("storage", "no storage %q has a copy of repository %s",
				ref, r.Ref()).Lacking("storage", ref)
		}
		storage = n.ID
	}

	access := dispatch.RepositoryAccess(c.View, r.ID, storage)
	if access == nil || len(access.Storages) == 0 {
		return backend.Stored{}, fsm.Errorf(fsm.Conflict, "no storage has data of repository %s yet", r.Ref())
	}

	if ref := c.Query.Get("as_of"); ref != "" {
		at, err := time.Parse(time.RFC3339Nano, ref)
		if err != nil || at.After(c.Now()) {
			return backend.Stored{}, rest.Invalid("as_of", "%q is not a time in the past, such as 2026-01-31T18:00:00Z",
				ref)
		}

		access.AsOf = table.At(at)
	}

	password, err := pki.Open(c.Key, "repository/"+r.ID, access.Sealed)
	if err != nil {
		return backend.Stored{}, err
	}

	access.Password, access.Sealed = string(password), nil
	return backend.Stored{Repository: *access}, nil
}

// listSnapshots lists the snapshots that a repository has.
func listSnapshots(c *rest.Call) (rest.List[backend.Snapshot], error) {
	s, err := storedRepository(c)
	if err != nil {
		return rest.List[backend.Snapshot]{}, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), browseTimeout)
	defer cancel()

	all, err := c.Files.Snapshots(ctx, s)
	if err != nil {
		return rest.List[backend.Snapshot]{}, err
	}

	for i := range all {
		if b, ok := c.View.BackupOfSnapshot(all[i].ID, all[i].Backup); ok {
			all[i].Backup = b.ID
		}
	}

	all = slices.DeleteFunc(all, func(s backend.Snapshot) bool { return !c.Filter().SeesSnapshot(s.Backup, s.Task) })
	if s.Repository.AsOf == 0 {
		all = slices.DeleteFunc(all, func(s backend.Snapshot) bool { return canUndelete(c.View, s) })
	}

	for i := range all {
		b, ok := c.View.Backups.Get(all[i].Backup)
		all[i].Known = ok && isInUse(b) && b.Snapshot == all[i].ID
	}

	return rest.List[backend.Snapshot]{Items: model.List(all), Total: len(all)}, nil
}

// isInUse reports whether a backup is not deleted, or still serves an undo.
func isInUse(b *fsm.Backup) bool {
	servesUndo := b.IsUndo && b.Bin != nil
	return b.Status != fsm.Deleted || servesUndo
}

// canUndelete reports whether a snapshot is only kept for a backup that users can take out of the bin.
func canUndelete(v *fsm.View, s backend.Snapshot) bool {
	b, ok := v.Backups.Get(s.Backup)
	return ok && b.Snapshot == s.ID && v.CanUndelete(b)
}

// listSnapshotFiles lists a directory of a snapshot. The snapshot may be of any client that shares
// the repository, so the route needs the right to change all of them.
func listSnapshotFiles(c *rest.Call) (rest.LongList[backend.File], error) {
	return listDirectory(c, func() (backend.Stored, error) {
		s, err := storedRepository(c)
		if err != nil {
			return s, err
		}

		s.Snapshot = c.PathParam("snapshot")

		return s, c.Filter().CheckSnapshot(c.PathParam("repository"), s.Snapshot)
	})
}

func restoreRepository(c *rest.Call, in *RepositoryRestoreInput) (Job, error) {
	r, err := rest.Find(c.View.Repositories, "repository", c.PathParam("repository"))
	if err != nil {
		return Job{}, err
	}

	readers, err := restoreReaders(c, in.Readers, in.Node)
	if err != nil {
		return Job{}, err
	}

	job := &command.CreateJob{
		ID:         pki.NewID(),
		Kind:       fsm.RestoreJob,
		Repository: r.ID,
		Snapshot:   in.Snapshot,
		Storage:    in.Storage,
		Node:       in.Node,
		Readers:    readers,
		Restore: in.AddTo(fsm.Restore{
			Path:      in.Path,
			Target:    in.Target,
			Overwrite: fsm.Overwrite(in.Overwrite),
			Owners:    fsm.Owners(in.Owners),
			Exclude:   in.Exclude,
			NoUndo:    in.NoUndo,
			CheckRoom: in.CheckRoom == nil || *in.CheckRoom,
		}),
	}
	if in.AsOf != nil {
		job.AsOf = table.At(*in.AsOf)
	}

	return applyJobCommand(c, job)
}
