package backupapi

import (
	"cmp"
	"path"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/pki"
)

func (out *Job) showRestore(v *fsm.View, j *fsm.Job) {
	b, ok := v.Backups.Get(j.Backup)
	if ok {
		out.BackupLacks = b.Omissions.String()
	}

	r := &j.Restore
	out.Path = r.Path
	out.Target = r.Target
	out.Origin = r.Origin
	out.Overwrite = string(r.Overwrite)
	out.DryRun = r.DryRun
	out.Owners = string(r.Owners)
	out.UndoFields = showUndo(v, j)
	out.Exclude, out.CheckRoom = r.Exclude, r.CheckRoom
	out.WorkloadTarget = model.WorkloadTarget{Until: model.TimeOrNil(r.Until), Tablespaces: r.Tablespaces, Disk: r.Disk}

	out.Exact, out.Note = r.Exact, model.RestoreNote(r)
	if r.IsOfDatabase(b) && !r.DryRun && (j.Status == fsm.Succeeded || j.Status == fsm.Warning) {
		out.Note = "Start PostgreSQL with this folder, and it replays the log. Its archive and its subscriptions " +
			"are off; see the end of postgresql.auto.conf. The restore can't be undone, but you can remove the folder."
	}

	hasWritten := r.Disk != "" && !r.DryRun && j.StartedAt != 0
	if hasWritten {
		out.Note = "A restore onto a disk can't be undone."
	}
	if hasWritten && j.Status == fsm.Cancelled {
		out.Note = r.Disk + " may be partly overwritten, so restore again before you use it."
	}

	for _, p := range r.Only {
		out.Paths = append(out.Paths, path.Join(r.Path, p))
	}

	for _, c := range j.Changes {
		out.Changes = append(out.Changes, model.Change{
			Kind:  string(c.Kind),
			Count: c.Count,
			Paths: model.List(c.Paths),
		})
	}
}

// RestoreNoun defines restores.
func RestoreNoun() rest.Noun[fsm.Job, Job] {
	n := commonJobNoun(fsm.RestoreJob)
	n.Name = "restores"
	n.OperationID = "listRestores"
	n.Summary = "List restores"

	n.Routes = []rest.Route{
		rest.Post("/v1/backups/{backup}/restore", fsm.BackupsRestore, "restoreBackup",
			"Restore a backup", rest.StartJob("/v1/restores/", restoreBackup)),
		rest.Get("/v1/restores/{job}", fsm.BackupsRead, "getRestore", "Get a restore",
			rest.Handle(getJob(fsm.RestoreJob))),
		rest.Post("/v1/restores/{job}/undo", fsm.BackupsRestore, "undoRestore",
			"Put back the files that a restore has replaced or removed",
			rest.StartJobOptionalJSON("/v1/restores/", undoRestore)),
		rest.Post("/v1/restores/{job}/cancel", fsm.BackupsRestore, "cancelRestore",
			"Cancel a restore", rest.Handle(cancelJob(fsm.RestoreJob))),
	}

	return n
}

func restoreBackup(c *rest.Call, in *model.RestoreInput) (Job, error) {
	b, err := rest.Find(c.View.Backups, "backup", c.PathParam("backup"))
	if err == nil && in.Until != nil && c.Sees(b) {
		b, err = backupWithTime(c, b, *in.Until)
	}
	if err == nil && in.Until == nil {
		err = checkNotSuspicious(c, b)
	}
	if err != nil {
		return Job{}, err
	}

	if in.Exact && b.IsImport() && c.Sees(b) {
		return Job{}, fsm.Errorf(fsm.Conflict, "backup %s is an import, so an exact restore would remove the files "+
			"that the other program had excluded; move the folder aside and restore it normally", b.ID)
	}

	r := in.Options()
	r.CheckRoom = in.CheckRoom == nil || *in.CheckRoom
	if len(in.Paths) > 0 {
		if in.Path != "" {
			return Job{}, rest.Invalid("path", "can't be combined with paths")
		}
		if r.Path, r.Only, err = splitRestorePaths(in.Paths); err != nil {
			return Job{}, err
		}
	}

	if r.EncryptedIn, err = witnessOf(c, b, in); err != nil {
		return Job{}, err
	}

	if c.Sees(b) && b.Snapshot != "" { // CreateJob refuses hidden backups and those without data
		if in.Node, err = placement.RestoreNode(c.View, b, in.Node, in.Origin); err != nil {
			return Job{}, err
		}
		if err := checkOrigin(c, b, &r, in.Node); err != nil {
			return Job{}, err
		}
	}

	readers, err := restoreReaders(c, in.Readers, in.Node)
	if err != nil {
		return Job{}, err
	}

	return applyJobCommand(c, &command.CreateJob{
		ID:      pki.NewID(),
		Kind:    fsm.RestoreJob,
		Backup:  b.ID,
		Node:    in.Node,
		Restore: r,
		Readers: readers,
	})
}

// checkOrigin returns an error if a user who is limited to some clients would restore to an origin that now belongs
// to another client. The state can't check that, because only the stored backup knows its paths.
func checkOrigin(c *rest.Call, b *fsm.Backup, r *fsm.Restore, node string) error {
	n, ok := c.View.Nodes.Find(node)
	onBackupManager := ok && !n.Has(fsm.RoleClient)
	isLimited := c.Access.Scope() != nil
	if !r.Origin || !isLimited || !onBackupManager {
		return nil
	}

	origins, err := originsOf(c, b, r)
	for _, origin := range origins {
		err = cmp.Or(err, c.View.CheckOrigin(c.User, b, n, origin))
	}

	return err
}

// originsOf returns where the paths that a restore selects were on the client.
func originsOf(c *rest.Call, b *fsm.Backup, r *fsm.Restore) ([]string, error) {
	stored, err := repositoryAccess(c, b)
	if err != nil {
		return nil, err
	}

	// The common folder of several paths need not be in the backup.
	selected := r.Only
	if len(selected) == 0 {
		selected = []string{""}
	}

	var all []string
	for _, below := range selected {
		origins, err := c.Files.Origins(c.Context(), stored, path.Join("/", r.Path, below))
		if err != nil {
			return nil, err
		}

		all = append(all, origins...)
	}

	return all, nil
}

// splitRestorePaths checks several paths within a backup, and returns their common folder and the
// paths below it.
func splitRestorePaths(paths []string) (folder string, only []string, err error) {
	for _, p := range paths {
		if p == "" {
			return "", nil, rest.Invalid("paths", "must not contain an empty path; use / for everything")
		}
		if err := checkPathInBackup("paths", p); err != nil {
			return "", nil, err
		}
	}

	folder, only = fsm.CommonFolder(paths)
	return folder, only, nil
}
