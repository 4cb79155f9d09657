package rest

import (
	"net/http"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// minPrefix is the shortest start of an id that stands for it.
const minPrefix = 4

// expandShortRefs replaces the short names of backups and jobs in the path by their ids.
func (c *Call) expandShortRefs() (err error) {
	for i, p := range c.gin.Params {
		switch {
		case p.Key == "job":
			p.Value, err = idByPrefix(c, c.View.Jobs, "job", p.Value)
		case p.Key == "backup" && c.Route.Method == http.MethodDelete: // the newest one may change meanwhile
			p.Value, err = idByPrefix(c, c.View.Backups, "backup", p.Value)
		case p.Key == "backup":
			_, isTask := c.View.Tasks.Named(p.Value)
			c.namesBackupByTask = isTask && !c.View.Backups.Has(p.Value)
			p.Value, err = c.BackupID(p.Value, !c.Route.anyBackup || c.asksForUsable())
			if c.Route.Right == fsm.BackupsRestore {
				c.warnAboutBackup(p.Value)
			}
		}

		if err != nil {
			return err
		}
		c.gin.Params[i] = p
	}

	return nil
}

// NamesBackupByTask reports whether the path has left the choice of the backup to the manager.
func (c *Call) NamesBackupByTask() bool { return c.namesBackupByTask }

// BackupID returns the id of the backup that a user means by its id, by the start of that, or by the name of its
// task. A task means its newest backup, or its newest usable one. Other texts are returned as they are.
func (c *Call) BackupID(ref string, usable bool) (string, error) {
	t, ok := c.View.Tasks.Named(ref)
	if !ok || c.View.Backups.Has(ref) {
		return idByPrefix(c, c.View.Backups, "backup", ref)
	}
	if err := c.Filter().Check(t); err != nil {
		return "", err
	}

	all := slices.DeleteFunc(slices.Collect(c.View.Backups.By("task", t.ID)), func(b *fsm.Backup) bool {
		return b.Status == fsm.Deleted || usable && !b.IsStored()
	})

	switch {
	case len(all) == 0 && usable:
		return "", fsm.Errorf(fsm.NotFound, "task %s has no backup that can be restored", t.Ref())
	case len(all) == 0:
		return "", fsm.Errorf(fsm.NotFound, "task %s has no backup yet", t.Ref())
	case !usable && c.View.OpenCopy(t.ID) != nil: // newer backups of its log have ended
		return c.View.OpenCopy(t.ID).ID, nil
	case !usable:
		return slices.MaxFunc(all, compareCreation).ID, nil
	}

	if b := c.NewestUsable(all); b != nil {
		return b.ID, nil
	}

	if err := c.Filter().Check(slices.MaxFunc(all, compareCreation)); err != nil {
		return "", err
	}

	return "", fsm.Errorf(fsm.NotFound, "task %s has no backup that can be restored; %s. To use it anyway, give its ID",
		t.Ref(), c.describeBackup(slices.MaxFunc(all, compareCreation)))
}

// idByPrefix returns the id of the only visible row that begins with a text, or else the text.
func idByPrefix[T any](c *Call, t table.Table[T], noun, ref string) (string, error) {
	prefix := strings.TrimSuffix(ref, "…") // as the console shows it
	if len(prefix) < minPrefix || t.Has(ref) {
		return ref, nil
	}

	var found []string
	for row := range t.After(prefix) {
		id := t.Meta(row).ID
		if !strings.HasPrefix(id, prefix) || len(found) == 2 {
			break
		}
		if c.Sees(row) {
			found = append(found, id)
		}
	}

	if len(found) > 1 {
		return "", Invalid(noun, "%s begins several ids, such as %s; give more of it",
			ref, strings.Join(found, " and "))
	}

	return append(found, ref)[0], nil
}
