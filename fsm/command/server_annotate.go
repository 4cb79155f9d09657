package command

import (
	"fmt"
	"time"

	"bcm/fsm"
)

// AnnotateRemote changes how the cluster judges a task or a client of a SEP sesam server. Nothing is sent to the
// server. It takes exactly one change.
type AnnotateRemote struct {
	ID      string `cbor:"id"` // of the [fsm.RemoteObject]
	IfIndex uint64 `cbor:"if_index,omitempty"`

	MaxAge  *time.Duration `cbor:"max_age,omitempty"` // of a task; 0 derives it from the schedules
	Accept  string         `cbor:"accept,omitempty"`  // the saveset of a task's newest full backup
	Retired *bool          `cbor:"retired,omitempty"` // of a client
}

// AuditObject names the object of a refusal.
func (c *AnnotateRemote) AuditObject() (noun, ref string) {
	if c.Retired != nil {
		return fsm.ClientSchema.Name, c.ID
	}
	return fsm.TaskSchema.Name, c.ID
}

// Apply implements [fsm.Command].
func (c *AnnotateRemote) Apply(tx *fsm.Tx) (string, error) {
	m, err := fsm.FindEditable(tx, tx.RemoteObjects, "object", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	node, old, err := findServer(tx, m.Server)
	if err != nil {
		return "", err
	}

	s := *old
	switch {
	case m.Kind == fsm.ServerClient && c.Retired != nil:
		tx.Detail = fmt.Sprintf("retired: %t → %t", s.Retired[m.Name], *c.Retired)
		s.Retired = fsm.WithEntry(s.Retired, m.Name, *c.Retired)
		acceptLoss(tx, m, *c.Retired)
	case m.Kind == fsm.ServerTask && c.MaxAge != nil:
		err = (&fsm.TaskOptions{MaxAge: *c.MaxAge}).Check()
		tx.Detail = fmt.Sprintf("max_age: %s → %s", s.MaxAges[m.Name], *c.MaxAge)
		s.MaxAges = fsm.WithEntry(s.MaxAges, m.Name, *c.MaxAge)
	case m.Kind == fsm.ServerTask && c.Accept != "":
		err = acceptSaveset(tx, &s, m, c.Accept)
	default:
		err = fsm.Errorf(fsm.Invalid, "the change doesn't apply to a %s", m.Kind)
	}

	if err != nil {
		return "", err
	}

	noun, _ := c.AuditObject()
	tx.SetObject(noun, m.ID, node.Name+"/"+m.Name)
	fsm.Put(tx, tx.Servers, &s)
	fsm.Put(tx, tx.RemoteObjects, new(*m)) // its index is its version in the API

	return m.ID, nil
}

func acceptSaveset(tx *fsm.Tx, s *fsm.SesamServer, task *fsm.RemoteObject, saveset string) error {
	full := fsm.ValueOf(task.Runs).Full
	isShrunk := full.Saveset == saveset && full.IsSuspicious(s.Accepted[task.Name])
	wasAwaited := acceptFirstBackup(tx, task, saveset)

	switch {
	case wasAwaited && !isShrunk:
		tx.Detail = "accepted saveset " + saveset + " as the first backup after a move"
	case full.Saveset != saveset:
		return fsm.Errorf(fsm.Conflict, "saveset %s is not the newest full backup of task %s; "+
			"bcm protection list names the backups that can be accepted", saveset, task.Name)
	case full.At == s.Accepted[task.Name]:
		tx.Detail = "saveset " + saveset + " was accepted already"
	case !full.IsSuspicious(s.Accepted[task.Name]):
		return fsm.Errorf(fsm.Conflict, "there is nothing to accept: the size of saveset %s is as usual", saveset)
	default:
		tx.Detail = fmt.Sprintf("accepted saveset %s with %d bytes instead of %d", saveset, full.Bytes, full.UsualBytes)
		s.Accepted = fsm.WithEntry(s.Accepted, task.Name, full.At)
	}

	return nil
}
