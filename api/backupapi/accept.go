package backupapi

import (
	"cmp"
	"fmt"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Omission is something that a backup should have, but lacks.
type Omission struct {
	Path string `json:"path"`

	// Number of items at or below the path that are missing or lack attributes; absent if all of it is missing
	Entries int64 `json:"entries,omitempty"`

	// Whether a user has accepted it
	Accepted bool `json:"accepted"`

	// Absent if the path could not be read. torn_sqlite, torn_postgresql, torn_mariadb, torn_file: the backup has this
	// database or disk image, but not in the state of one moment. outside: the path belongs to the data, but no task of
	// the client reads it. silent_change: the content has changed although times and inode have not, so the file may be
	// damaged. Later versions may add kinds
	Kind string `json:"kind,omitempty"`
}

func showOmissions(b *fsm.Backup) (all []Omission) {
	for _, o := range b.Omissions {
		all = append(all, Omission{
			Path:     o.Path,
			Entries:  o.Entries,
			Accepted: o.Accepted,
			Kind:     string(o.Kind),
		})
	}

	return all
}

// Escape is a path of a source that a link leads out of the client's folders.
type Escape struct {
	Path   string `json:"path"`
	Target string `json:"target"`

	// Whether the target overlaps the folder of another client
	OtherClient bool `json:"other_client,omitempty"`
}

func showEscapes(v *fsm.View, b *fsm.Backup) (all []Escape) {
	for _, link := range b.Escapes() {
		n, _ := v.Nodes.Get(b.Node)
		neighbour := v.NeighbourAt(b.Client, cmp.Or(n, &fsm.Node{}), link.Target)
		all = append(all, Escape{link.Path, link.Target, neighbour != ""})
	}

	return all
}

// acceptBackup confirms that a suspicious or incomplete result is expected.
func acceptBackup(c *rest.Call) (Backup, error) {
	if b := model.ForeignBackup(c.View, c.PathParam("backup")); b != nil {
		return acceptForeignBackup(c, b)
	}

	id, index, err := rest.ChangeTarget(c, c.View.Backups, "backup", backupID)
	if err != nil {
		return Backup{}, err
	}

	noteSuspicion(c, id)
	return applyBackupCommand(c, &command.AcceptBackup{ID: id, IfIndex: index})
}

// noteSuspicion says which backup a change is about, if that is suspicious. The request may name only its task.
func noteSuspicion(c *rest.Call, id string) {
	b, ok := c.View.Backups.Get(id)
	if ok && b.Anomaly != "" && c.Sees(b) {
		c.Notice(fmt.Sprintf("this concerns backup %s from %s, with %s, which was found suspicious: %s",
			b.ID, b.Date(), fsm.Plural(b.Stats.Files, "file"), b.Anomaly))
	}
}

// acceptForeignBackup confirms the size of a full backup that a SEP sesam server made.
func acceptForeignBackup(c *rest.Call, b *fsm.Backup) (Backup, error) {
	index, err := c.IfMatch()
	if err != nil {
		return Backup{}, err
	}
	if err := fsm.CheckUnchanged(&b.Meta, index); err != nil {
		return Backup{}, err
	}

	task := fsm.RemoteObjectID(b.Node, fsm.ServerTask, b.Task)
	if _, err := c.Apply(&command.AnnotateRemote{ID: task, Accept: cmp.Or(b.Snapshot, b.ID)}); err != nil {
		return Backup{}, err
	}

	b.Anomaly = ""
	return showVisibleBackup(c, b), nil
}
