package api

import (
	"path"

	"bcm/cluster/pki"
	"bcm/fsm"
	"bcm/fsm/options"
)

// RestoreInput starts a restore.
type RestoreInput struct {
	Path      string   `json:"path,omitempty" doc:"File to restore, or folder whose content to restore; a path in the backup or on the client, default / for everything"`
	Paths     []string `json:"paths,omitempty" doc:"Several paths to restore instead of one; they keep their structure below their common folder"`
	Node      string   `json:"node,omitempty" doc:"Id or name of the backup manager to restore on; for a restore to the origin, default the node that made the backup"`
	Target    string   `json:"target,omitempty" doc:"Absolute path of the target folder on the node"`
	Origin    bool     `json:"origin,omitempty" doc:"Restore to the original location instead of a target"`
	Overwrite string   `json:"overwrite,omitempty" doc:"When to overwrite existing files: never (default), always or if-newer; beside writes NAME.restored-TIME instead"`
	Owners    string   `json:"owners,omitempty" doc:"Owners of restored files: number (default) keeps the ids, name finds users and groups of the same name on the node"`
	DryRun    bool     `json:"dry_run,omitempty" doc:"Only report what would change"`
}

// Change counts the files and links that a restore treated, or would treat, in the same way.
type Change struct {
	Kind  string   `json:"kind" doc:"new, replaced, beside, skipped or same"`
	Count int64    `json:"count"`
	Paths []string `json:"paths" doc:"The first paths, relative to the target"`
}

// dryNote makes clear that a dry run is not a restore.
const dryNote = "This is a dry run: nothing is written."

func (out *Job) showRestore(j *fsm.Job) {
	r := &j.Restore
	out.Path, out.Target, out.Origin, out.Overwrite, out.DryRun, out.Owners = r.Path, r.Target, r.Origin, string(r.Overwrite), r.DryRun, string(r.Owners)
	if r.DryRun {
		out.Note = dryNote
	}
	for _, p := range r.Only {
		out.Paths = append(out.Paths, path.Join(r.Path, p))
	}
	for _, c := range j.Changes {
		out.Changes = append(out.Changes, Change{string(c.Kind), c.Count, some(c.Paths)})
	}
}

// restoreNoun defines restores.
func restoreNoun() noun[fsm.Job, Job] {
	n := jobsOf(fsm.RestoreJob)
	n.name, n.id, n.says = "restores", "listRestores", "List restores"
	n.routes = []route{
		post("/v1/backups/{backup}/restore", fsm.BackupsRestore, "restoreBackup", "Restore a backup", begin("/v1/restores/", restoreBackup)),
		get("/v1/restores/{job}", fsm.BackupsRead, "getRestore", "Get a restore", read(getJob(fsm.RestoreJob))),
		post("/v1/restores/{job}/cancel", fsm.BackupsRestore, "cancelRestore", "Cancel a restore", read(cancelJob(fsm.RestoreJob))),
	}
	return n
}

func restoreBackup(c *call, in *RestoreInput) (Job, error) {
	b, err := find(c.view.Backups, "backup", c.param("backup"))
	if err != nil {
		return Job{}, err
	}
	r := fsm.Restore{Path: in.Path, Target: in.Target, Origin: in.Origin, Overwrite: fsm.Overwrite(in.Overwrite), DryRun: in.DryRun, Owners: fsm.Owners(in.Owners)}
	if len(in.Paths) > 0 {
		if in.Path != "" {
			return Job{}, invalid("path", "can't be combined with paths")
		}
		if r.Path, r.Only, err = chosen(in.Paths); err != nil {
			return Job{}, err
		}
	}
	return c.jobMade(&fsm.CreateJob{ID: pki.NewID(), Kind: fsm.RestoreJob, Backup: b.ID, Node: in.Node, Restore: r})
}

// chosen checks several paths within a backup, and returns their common folder and the paths
// below it.
func chosen(paths []string) (folder string, only []string, err error) {
	for _, p := range paths {
		if p == "" {
			return "", nil, invalid("paths", "must not contain an empty path; use / for everything")
		}
		if err := checkInside("paths", p); err != nil {
			return "", nil, err
		}
	}
	folder, only = options.Choose(paths)
	return folder, only, nil
}
