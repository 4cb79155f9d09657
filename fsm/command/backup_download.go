package command

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// RecordDownload records that a user reads data of a backup.
type RecordDownload struct {
	ID   string `cbor:"id"` // of the backup
	Path string `cbor:"path"`
	Form string `cbor:"form,omitempty"` // such as "as zip"; "" for a whole single file

	Mount   string `cbor:"mount,omitempty" since:"14"`   // id of a mount that begins or goes on
	Unmount bool   `cbor:"unmount,omitempty" since:"14"` // it ends instead
	EndAll  bool   `cbor:"end_all,omitempty" since:"15"` // the mounts of all users end
	Counted bool   `cbor:"counted,omitempty" since:"14"` // the history has this download already
	Late    bool   `cbor:"late,omitempty" since:"16"`    // it is over, and the backup may be gone
}

// Apply implements [fsm.Command].
func (c *RecordDownload) Apply(tx *fsm.Tx) (string, error) {
	b, ok := tx.Backups.Get(c.ID)
	if !ok && c.Late {
		tx.SetObject(tx.Backups.Name(), c.ID, "")
		tx.Detail = c.what()
		return c.ID, nil
	}

	if !ok {
		return "", fsm.MissingObject("backup", c.ID)
	}
	if err := tx.CheckAccess(tx.GuardsOf(b)...); err != nil {
		return "", err
	}

	tx.SetObject(tx.Backups.Name(), b.ID, fsm.NameOf(tx.Tombstones, tx.Clients, b.Client))
	if c.EndAll {
		if err := endMounts(tx, b); err != nil {
			return "", err
		}
	}
	if c.Mount != "" {
		if err := c.changeMounts(tx, *b); err != nil {
			return "", err
		}
	}

	recordUse(tx, b, c.what(), func(d *fsm.DayFigures) {
		if !c.Counted {
			d.Downloads++
		}
	})

	return b.ID, nil
}

func (c *RecordDownload) changeMounts(tx *fsm.Tx, b fsm.Backup) error {
	const maxMounts = 256
	isThis := func(m fsm.Mount) bool { return m.ID == c.Mount && m.By == tx.By }
	b.Mounts = b.LeasedMounts(tx.SureTime())
	i := slices.IndexFunc(b.Mounts, isThis)
	if i >= 0 && b.Mounts[i].EndedBy != "" && !c.Unmount {
		return fsm.Errorf(fsm.Conflict, "%s has ended this mount; unmount it, and mount again", b.Mounts[i].EndedBy)
	}

	b.Mounts = slices.DeleteFunc(b.Mounts, isThis)
	switch {
	case c.Unmount:
	case !b.IsStored():
		return fsm.Errorf(fsm.Conflict, "backup %s is %s and has no stored files%s", b.ID, b.Status, b.BinAdvice())
	case fsm.CheckName(c.Mount) != nil:
		return fsm.InvalidField("mount", "must be a short text of letters and digits")
	case len(b.Mounts) >= maxMounts:
		return fsm.Errorf(fsm.Conflict, "backup %s has %d mounts already; end one first", b.ID, maxMounts)
	default:
		b.Mounts = append(b.Mounts, fsm.Mount{ID: c.Mount, By: tx.By, RenewedAt: tx.At})
	}

	fsm.Put(tx, tx.Backups, &b)
	return nil
}

// endMounts ends the mounts of a backup. They also free the other backups of its client.
func endMounts(tx *fsm.Tx, named *fsm.Backup) error {
	now, by := tx.SureTime(), tx.AuthorUser()
	if by == nil || len(named.LiveMounts(now)) == 0 {
		return fsm.Errorf(fsm.Conflict, "backup %s is not mounted", named.ID)
	}

	by = by.ActingFor(fsm.BackupsDelete)
	missing := tx.Access(by).Need(fsm.BackupsDelete, "backup "+named.ID)
	if err := cmp.Or(missing, tx.CheckAccessOf(by, tx.GuardsOf(named)...)); err != nil {
		return err
	}

	for _, old := range slices.Collect(tx.Backups.By("restorable", named.Client)) {
		b := *old
		b.Mounts = slices.Clone(old.Mounts)
		for i, m := range b.Mounts {
			if named.LiveMount(m.ID, m.By, now) != nil {
				b.Mounts[i].EndedBy = by.Name
			}
		}
		if !slices.Equal(b.Mounts, old.Mounts) && tx.CheckAccessOf(by, tx.GuardsOf(old)...) == nil {
			fsm.Put(tx, tx.Backups, &b)
		}
	}

	return nil
}

// IsRecorded reports whether one of the newest rows about the backup says the same, and is younger than an hour.
func (c *RecordDownload) IsRecorded(v *fsm.View, by string, now table.Time) bool {
	b, ok := v.Backups.Get(c.ID)
	if !ok {
		return false
	}

	left, detail := 1000, fsm.Truncate(describeUse(v.Tables, b, c.what()), fsm.MaxEventDetail)
	for _, e := range v.Events.Walk("object", true, &table.Position{Key: c.ID, ID: table.LastID}) {
		left--
		if left < 0 || e.Object.ID != c.ID || now.Sub(e.CreatedAt).Abs() >= time.Hour {
			break
		}
		if e.Action == fsm.DownloadAction && e.By == by && e.Detail == detail {
			return true
		}
	}

	return false
}

func (c *RecordDownload) what() string { return strings.TrimSpace(c.Path + " " + c.Form) }

// checkNotMounted ignores the mounts of users who were removed or disabled.
func checkNotMounted(tx *fsm.Tx, b *fsm.Backup) error {
	for _, m := range b.LiveMounts(tx.SureTime()) {
		_, name := fsm.SplitAuthor(m.By)
		if u, _ := tx.Users.Find(name); fsm.ValueOf(u).Enabled {
			return fsm.Errorf(fsm.Conflict, "backup %s is mounted by %s; unmount it first. "+
				"A mount that was killed or has lost its token counts until %s. To end it now: bcm backup unmount %s",
				b.ID, name, m.RenewedAt.Add(fsm.MountLease), b.ID)
		}
	}

	return nil
}
