package backupapi

import (
	"slices"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// BackupInput starts a backup, either of a task or of a client and a source.
type BackupInput struct {
	// Id or name of the task
	Task string `json:"task,omitempty"`

	// Id or name of the client; use it with source, instead of task
	Client string `json:"client,omitempty"`

	Source *model.Source `json:"source,omitempty"`

	// full, incremental, differential or copy; defaults to the level of the task
	Level string `json:"level,omitempty"`

	// Imports files that another program has backed up at this time; only without a task. If the client has a
	// whole import of the same paths and time, that one is returned
	TakenAt *time.Time `json:"taken_at,omitempty"`

	// Confirm that a path overlaps a folder of another client on the same machine or share
	AllowOverlap bool `json:"allow_overlap,omitempty"`

	CommandInput
}

// createBackup starts a backup of a task, or of a client and a source. If the task belongs to a
// SEP sesam server, that server runs it.
func createBackup(c *rest.Call, in *BackupInput) (Backup, error) {
	if err := in.Source.Check(); err != nil {
		return Backup{}, err
	}

	m, err := model.FindForeign(c.View, fsm.ServerTask, in.Task, c.Sees)
	if _, isOurs := c.View.Tasks.Find(in.Task); isOurs {
		m = nil
	} else if err != nil {
		return Backup{}, err
	}

	if m != nil && in.TakenAt == nil {
		return launchBackup(c, m.Server, m.Name, in.Level)
	}

	if err := checkPathsWithoutTask(c, in); err != nil {
		return Backup{}, err
	}

	commands, err := in.commandOptions(c)
	if err != nil {
		return Backup{}, err
	}

	var taken table.Time
	if in.TakenAt != nil {
		taken = table.At(*in.TakenAt)
		if in.TakenAt.Unix() <= 0 || in.TakenAt.Year() > c.Now().Year()+1 {
			return Backup{}, rest.Invalid("taken_at", "must lie between 1970 and now")
		}
	}

	return applyBackupCommand(c, &command.CreateBackup{
		ID:       pki.NewID(),
		Task:     in.Task,
		Client:   in.Client,
		Source:   (*fsm.Source)(in.Source),
		Commands: commands,
		Level:    fsm.Level(in.Level),
		TakenAt:  taken,
	})
}

// rerunBackup repeats a backup that failed, was cancelled or ended with warnings.
func rerunBackup(c *rest.Call) (Backup, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if foreign := model.ForeignBackup(c.View, c.PathParam("backup")); foreign != nil {
		b, err = foreign, c.MustSee(c.View.GuardsOf(foreign))
	}
	if err != nil {
		return Backup{}, err
	}

	if !slices.Contains([]fsm.Status{fsm.Failed, fsm.Cancelled, fsm.Warning, model.UnknownOnServer}, b.Status) {
		return Backup{}, fsm.Errorf(fsm.Conflict,
			"backup %s is %s; only backups that failed, were cancelled or ended with warnings can be repeated",
			b.ID, b.Status)
	}

	if server := model.ServerOfBackup(b); server != "" {
		return launchBackup(c, server, b.Task, string(b.Level))
	}

	if b.IsImport() {
		return Backup{}, fsm.Errorf(fsm.Conflict,
			"backup %s is an import, and its folder may have other files now; import it again", b.ID)
	}

	cmd := &command.CreateBackup{
		ID:    pki.NewID(),
		Task:  b.Task,
		Level: b.Level,
	}

	if b.Task == "" {
		cmd.Client = b.Client
		cmd.Source = b.Source
		cmd.Commands = b.Commands
	}

	return applyBackupCommand(c, cmd)
}

func launchBackup(c *rest.Call, server, task, level string) (Backup, error) {
	j, err := Launch(c, server, task, level)
	if err != nil {
		return Backup{}, err
	}

	return showVisibleBackup(c, model.BackupOfLaunch(c.View, j)), nil
}
