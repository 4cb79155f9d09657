package backupapi

import (
	"path"

	"bcm/api/divisionapi"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/options"
	"bcm/fsm/placement"
	"bcm/pki"
)

// Change counts the files that a restore treated in the same way.
type Change = model.Change

func (out *Job) showRestore(j *catalog.Job) {
	r := &j.Restore
	out.Path = r.Path
	out.Target = r.Target
	out.Origin = r.Origin
	out.Overwrite = string(r.Overwrite)
	out.DryRun = r.DryRun
	out.Owners = string(r.Owners)

	out.Exact, out.Note = r.Exact, model.RestoreNote(r)
	for _, p := range r.Only {
		out.Paths = append(out.Paths, path.Join(r.Path, p))
	}

	for _, c := range j.Changes {
		out.Changes = append(out.Changes, Change{
			Kind:  string(c.Kind),
			Count: c.Count,
			Paths: model.List(c.Paths),
		})
	}
}

// RestoreNoun defines restores.
func RestoreNoun() rest.Noun[catalog.Job, Job] {
	n := commonJobNoun(catalog.RestoreJob)
	n.Name = "restores"
	n.OperationID = "listRestores"
	n.Summary = "List restores"

	n.Routes = []rest.Route{
		rest.Post("/v1/backups/{backup}/restore", access.BackupsRestore, "restoreBackup",
			"Restore a backup", rest.StartJob("/v1/restores/", restoreBackup)),
		rest.Get("/v1/restores/{job}", access.BackupsRead, "getRestore", "Get a restore",
			rest.Handle(getJob(catalog.RestoreJob))),
		rest.Post("/v1/restores/{job}/cancel", access.BackupsRestore, "cancelRestore",
			"Cancel a restore", rest.Handle(cancelJob(catalog.RestoreJob))),
	}

	return n
}

func restoreBackup(c *rest.Call, in *model.RestoreInput) (Job, error) {
	b, err := rest.Find(c.View.Backups, "backup", c.PathParam("backup"))
	if err != nil {
		return Job{}, err
	}

	r := in.Options()
	if len(in.Paths) > 0 {
		if in.Path != "" {
			return Job{}, rest.Invalid("path", "can't be combined with paths")
		}
		if r.Path, r.Only, err = splitRestorePaths(in.Paths); err != nil {
			return Job{}, err
		}
	}

	if c.Sees(b) && b.Snapshot != "" { // CreateJob refuses hidden backups and those without data
		if in.Node, err = placement.RestoreNode(c.View, b, in.Node, in.Origin); err != nil {
			return Job{}, err
		}
	}

	readers, err := divisionapi.RestoreReaders(c, in.Readers, in.Node)
	if err != nil {
		return Job{}, err
	}

	return applyJobCommand(c, &jobcmd.CreateJob{
		ID:      pki.NewID(),
		Kind:    catalog.RestoreJob,
		Backup:  b.ID,
		Node:    in.Node,
		Restore: r,
		Readers: readers,
	})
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

	folder, only = options.CommonFolder(paths)
	return folder, only, nil
}
