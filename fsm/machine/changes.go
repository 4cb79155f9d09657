package machine

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/spec"
	"bcm/fsm/table"
)

// maxValueBytes bounds each value in an audit row.
const maxValueBytes = 200

// watchChanges notes the settings of the object of a user's command. The result adds those that differ by then to
// the audit row, and returns them.
func watchChanges(tx *fsm.Tx, cmd fsm.Command) (describe func() []fsm.FieldChange) {
	if tx.AuthorUser() == nil || predatesChanges(tx, cmd) {
		return func() []fsm.FieldChange { return nil }
	}

	before := settingsOf(tx, cmd)

	return func() []fsm.FieldChange {
		changes := spec.Compare(before, settingsOf(tx, cmd))

		var texts, commands []string
		for _, c := range changes {
			old, now := shorten(c.Old, c.New)
			if text := c.Field + ": " + old + " → " + now; spec.IsCommand(c.Field) {
				commands = append(commands, text)
			} else {
				texts = append(texts, text)
			}
		}

		if tx.Detail != "" {
			texts = append(texts, tx.Detail)
		}

		// Commands come last, because readers who may not see them get only the text before the first one.
		tx.Detail = strings.Join(append(texts, commands...), "; ")

		return changes
	}
}

// predatesChanges reports whether an entry is older than the listing of its changes. The list is only a text, but
// the objects that it names become the row's [fsm.Event.Mentions], which count in the digest.
func predatesChanges(tx *fsm.Tx, cmd fsm.Command) bool {
	switch cmd.(type) {
	case *command.CreateTask, *command.CreateGroup:
		return tx.ReplaysBefore(14)
	default:
		return tx.ReplaysBefore(10)
	}
}

// shorten bounds two values. Long ones lose their common beginning, so that the difference stays visible.
func shorten(old, now string) (string, string) {
	common := 0
	for i := 0; i < min(len(old), len(now)) && old[i] == now[i]; i++ {
		if old[i] == ' ' {
			common = i
		}
	}

	if common > maxValueBytes/2 {
		old, now = "…"+old[common:], "…"+now[common:]
	}

	return fsm.Truncate(cmp.Or(old, "none"), maxValueBytes), fsm.Truncate(cmp.Or(now, "none"), maxValueBytes)
}

// settingsOf returns the present settings of a command's object. It hides the audit row with the objects that
// they name.
func settingsOf(tx *fsm.Tx, cmd fsm.Command) spec.Fields {
	switch c := cmd.(type) {
	case *command.CreateTask:
		return settingsOf(tx, &command.UpdateTask{ID: c.ID})
	case *command.CreateGroup:
		return settingsOf(tx, &command.UpdateGroup{ID: c.ID})
	case *command.CreateClient:
		return describeRow(tx, tx.Clients, c.ID, spec.Client)
	case *command.CreateUser:
		return describeRow(tx, tx.Users, c.ID, spec.User)
	case *command.CreateCredential:
		return describeRow(tx, tx.Credentials, c.ID, spec.Credential)
	case *command.CreateToken:
		return describeRow(tx, tx.Tokens, c.ID, spec.Token)
	case *command.UpdateTask:
		if t, ok := tx.Tasks.Get(c.ID); ok {
			mentionIfRestricted(tx, fsm.ObjectRef{Noun: tx.Schedules.Name(), ID: t.Schedule})
		}
		return describeRow(tx, tx.Tasks, c.ID, spec.Task)
	case *command.UpdateGroup:
		if g, _ := tx.Groups.Get(c.ID); fsm.ValueOf(g).Limit.Clients != nil {
			tx.Mentions = fsm.AnyOf(tx.Clients.Name())
		}
		return describeRow(tx, tx.Groups, c.ID, spec.Group)
	}

	return plainSettingsOf(tx, cmd)
}

// mentionIfRestricted hides the audit row from the users whom an object's access list excludes.
func mentionIfRestricted(tx *fsm.Tx, o fsm.ObjectRef) {
	_, restricted := tx.ACL(o)
	if restricted && !slices.Contains(tx.Mentions, o) {
		tx.Mentions = append(tx.Mentions, o)
	}
}

// plainSettingsOf is for the changes of objects whose settings name nothing that may be hidden.
func plainSettingsOf(tx *fsm.Tx, cmd fsm.Command) spec.Fields {
	switch c := cmd.(type) {
	case *command.UpdateClient:
		return describeRow(tx, tx.Clients, c.ID, spec.Client)
	case *command.UpdateSchedule:
		return describeRow(tx, tx.Schedules, c.ID, spec.Schedule)
	case *command.UpdateRepository:
		return describeRow(tx, tx.Repositories, c.ID, spec.Repository)
	case *command.ProtectBackup:
		return describeRow(tx, tx.Backups, c.ID, spec.Backup)
	case *command.UpdateNode:
		return describeRow(tx, tx.Nodes, c.ID, spec.Node)
	case *command.UpdateServer:
		return describeRow(tx, tx.Nodes, c.ID, spec.Node)
	case *command.UpdateUser:
		return describeRow(tx, tx.Users, c.ID, spec.User)
	case *command.PutProvider:
		return describeRow(tx, tx.Providers, c.ID, spec.Provider)
	case *command.UpdateCredential:
		return describeRow(tx, tx.Credentials, c.ID, spec.Credential)
	case *command.PutReceiver:
		return describeRow(tx, tx.Receivers, c.ID, spec.Receiver)
	case *command.PutACL:
		return describeAccess(tx, c.Noun, c.Object)
	case *command.RemoveACL:
		return describeAccess(tx, c.Noun, c.Object)
	case *command.AssignServer:
		return spec.Assignment(tx.Tables, c.Client)
	case *command.SetMailServer:
		return spec.MailServer(tx.Tables)
	case *command.ChangeStateCopies:
		return spec.StateCopies(tx.Tables)
	case *command.ChangeSettings:
		return spec.Settings(tx.Tables)
	}

	return nil
}

func describeRow[T any](tx *fsm.Tx, t table.Table[T], id string, of func(*fsm.Tables, *T) spec.Fields) spec.Fields {
	if row, ok := t.Get(id); ok {
		return of(tx.Tables, row)
	}
	return of(tx.Tables, new(T)) // so that a new object differs in all that is set
}

func describeAccess(tx *fsm.Tx, noun, ref string) spec.Fields {
	s, _ := tx.Select(noun, ref) // the command refuses an unknown object
	list, _ := tx.ListOf(s)

	return spec.AccessList(tx.Tables, list)
}
