package model

import (
	"iter"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
	"bcm/internal/bytesize"
)

// UnknownOnServer is the status of a server's result or task whose state has no known meaning. It never
// counts as success.
const UnknownOnServer fsm.Status = "unknown"

// ForeignBackups returns the backups that SEP sesam servers made, one row per result. If the cluster
// started the backup by a launch job, the row of that job replaces the result for as long as
// the job exists.
func ForeignBackups(v *fsm.View) iter.Seq[*fsm.Backup] {
	return func(yield func(*fsm.Backup) bool) {
		launched := make(map[string]bool) // ids of results, and of tasks that are running
		for j := range v.Jobs.By("kind", string(fsm.LaunchJob)) {
			if !yield(BackupOfLaunch(v, j)) {
				return
			}

			if j.Snapshot != "" {
				launched[fsm.RemoteObjectID(j.Server, fsm.ServerResult, j.Snapshot)] = true
			} else if !j.Status.Ended() {
				launched[fsm.RemoteObjectID(j.Server, fsm.ServerTask, j.Launch.Task)] = true
			}
		}

		for s := range v.Servers.All() {
			for _, b := range resultBackups(v, s) {
				unfinished := b.Status.Live() || b.Status.Waits()
				running := unfinished && launched[fsm.RemoteObjectID(s.ID, fsm.ServerTask, b.Task)]
				if !running && !launched[b.ID] && !yield(b) {
					return
				}
			}
		}
	}
}

// resultBackups converts the results of a server. The caller must not modify them.
func resultBackups(v *fsm.View, s *fsm.SesamServer) []*fsm.Backup {
	input := struct {
		server  *fsm.SesamServer
		clients table.Sum
	}{s, v.Clients.Sum()}

	kinds := []fsm.RemoteKind{fsm.ServerResult, fsm.ServerTask, fsm.ServerClient}
	return CachedObjects(v, s.ID, kinds, input, func(rows []*fsm.RemoteObject) (all []*fsm.Backup) {
		for _, m := range rows {
			if m.Kind == fsm.ServerResult {
				all = append(all, resultBackup(v, m))
			}
		}

		return all
	})
}

// resultBackup converts a server's result to a backup without its size and end.
func resultBackup(v *fsm.View, m *fsm.RemoteObject) *fsm.Backup {
	b := &fsm.Backup{
		Meta: m.Meta,
		Run: fsm.Run{
			Status:    fsm.Status(m.State),
			Attempt:   1,
			Node:      m.Server,
			StartedAt: m.At,
		},
		Task:     m.Parent,
		Level:    sesamdoc.LevelOf(sesamdoc.Parse(m.Doc).Level()),
		Snapshot: m.Name,
	}
	if m.At != 0 {
		b.CreatedAt = m.At
	}
	if b.Status == fsm.Failed || b.Status == fsm.Cancelled || b.Status == UnknownOnServer {
		b.Error = m.Facts.Comment
	}

	addFactsOfTask(v, b)
	if former, _ := v.FormerClientOf(m); former != nil {
		b.Client = former.Name
	}

	return b
}

// BackupOfLaunch converts a launch of a server's task to a backup.
func BackupOfLaunch(v *fsm.View, j *fsm.Job) *fsm.Backup {
	b := &fsm.Backup{
		Meta:     j.Meta,
		Run:      *ForeignRunOf(j),
		Task:     j.Launch.Task,
		Level:    j.Launch.Level,
		Snapshot: j.Snapshot,
		Stats:    j.Stats,
	}

	b.Node = j.Server
	addFactsOfTask(v, b)

	return b
}

// LaunchedSince returns the launched backups that have changed after an index.
func LaunchedSince(v *fsm.View, index uint64) iter.Seq[*fsm.Backup] {
	return func(yield func(*fsm.Backup) bool) {
		for j := range v.Jobs.Since(index) {
			if j.Kind == fsm.LaunchJob && !yield(BackupOfLaunch(v, j)) {
				return
			}
		}
	}
}

// ForeignRunOf returns the run of a job. If a launch succeeded, it omits the server's last message,
// which is not an error.
func ForeignRunOf(j *fsm.Job) *fsm.Run {
	if j.Launch == nil || j.Status != fsm.Succeeded {
		return &j.Run
	}

	run := j.Run
	run.Error = ""
	return &run
}

// addFactsOfTask sets the client and the anomaly of a server's backup. If the cluster has a client of that name,
// it uses that client's id, so that the same access lists apply. Otherwise it uses the name.
func addFactsOfTask(v *fsm.View, b *fsm.Backup) {
	task, ok := v.RemoteObject(b.Node, fsm.ServerTask, b.Task)
	if !ok {
		return
	}

	b.Client = task.Parent
	if c, ok := v.Clients.Find(task.Parent); ok {
		b.Client = c.ID
	}

	s, ok := v.Servers.Get(b.Node)
	if ok && task.Runs != nil && task.Runs.Full.Saveset == b.Snapshot {
		b.Anomaly = ForeignAnomaly(s, task)
	}
}

// ForeignAnomaly says what is suspicious about the newest full backup of a task with a summary; usually "".
func ForeignAnomaly(s *fsm.SesamServer, task *fsm.RemoteObject) string {
	switch full := task.Runs.Full; {
	case !full.IsSuspicious(s.Accepted[task.Name]):
		return ""
	case full.UsualBytes == 0:
		return "it is empty"
	default:
		return "it has " + bytesize.Format(full.Bytes) + " instead of " + bytesize.Format(full.UsualBytes)
	}
}

// NewestFullID returns the id of the newest full backup of a task with a summary.
func NewestFullID(task *fsm.RemoteObject) string {
	return fsm.RemoteObjectID(task.Server, fsm.ServerResult, task.Runs.Full.Saveset)
}

// ServerOfBackup returns the server that made a backup, or an empty string for the cluster's own
// backups. Only those have a repository.
func ServerOfBackup(b *fsm.Backup) string {
	if b.Repository == "" {
		return b.Node
	}
	return ""
}

// ForeignBackup returns the backup with that id if a server made it, or else nil.
func ForeignBackup(v *fsm.View, id string) *fsm.Backup {
	j, ok := v.Jobs.Get(id)
	if ok && j.Kind == fsm.LaunchJob {
		return BackupOfLaunch(v, j)
	}

	m, ok := v.RemoteObjects.Get(id)
	if ok && m.Kind == fsm.ServerResult {
		return resultBackup(v, m)
	}

	// A shrunk backup must be found for its acceptance, even if it is older than the listed results.
	for task := range v.RemoteObjects.By("place", fsm.ServerKindKey(ServerOf(id), fsm.ServerTask)) {
		if task.Runs != nil && task.Runs.Full.At != 0 && NewestFullID(task) == id {
			result := fsm.RemoteObject{Meta: task.Meta, Server: task.Server}
			result.ID = id
			result.Parent = task.Name
			result.State = string(fsm.Succeeded)
			result.Name, result.At = task.Runs.Full.Saveset, task.Runs.Full.At

			return resultBackup(v, &result)
		}
	}

	return nil
}
