package backupapi

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// maxFromBin is how many backups one request takes out of the bin. Their ids must fit into one entry of the log.
const maxFromBin = 20_000

// BinFields say what the bin has to do with a backup.
type BinFields struct {
	// Time until which a deleted backup can be undeleted; absent if it is not in the bin
	BinUntil *time.Time `json:"bin_until,omitempty"`

	// Who has deleted a backup in the bin: user:NAME, or plan:retain for the retention
	DeletedBy string `json:"deleted_by,omitempty"`

	// Id of the change of its task after which the retention has deleted a backup in the bin
	Change string `json:"change,omitempty"`

	// For an undo backup, which can't be undeleted: id of the restore whose replaced and removed files it has
	Restore string `json:"restore,omitempty"`

	// Time until which the retention spares an undeleted backup
	SparedUntil *time.Time `json:"spared_until,omitempty"`
}

// BinSelection selects the backups in the bin that meet all given conditions.
type BinSelection struct {
	// Ids of backups, or their first characters; each must be in the bin
	Backups []string `json:"backups,omitempty"`

	// Id or name of a task
	Task string `json:"task,omitempty"`

	// Id or name of a client
	Client string `json:"client,omitempty"`

	// Id of a change of tasks, as in its answer and in the backups that it has deleted
	Change string `json:"change,omitempty"`

	// Only backups that were deleted at or after this time
	Since *time.Time `json:"since,omitempty"`

	// Selects the whole bin; required if there is no other condition
	All bool `json:"all,omitempty"`

	// Only answers with the selected backups, and changes nothing
	DryRun bool `json:"dry_run,omitempty"`
}

// BinResult lists the backups that a request has taken out of the bin.
type BinResult struct {
	// Ids of the backups, oldest first
	Backups []string `json:"backups"`

	// Rough estimate of the space that only these backups need, in each copy
	Bytes int64 `json:"bytes"`

	// Number of restores whose replaced and removed files are in these backups
	Restores int `json:"restores,omitempty"`

	// Number of further selected backups, which were too many for one request; repeat it for them
	Remaining int `json:"remaining"`

	// Ids of selected backups that can't be undeleted, because their client or repository was removed
	Skipped []string `json:"skipped,omitempty"`
}

// BinArea defines the bin, in which deleted backups stay whole for some days.
func BinArea() rest.Area {
	return rest.Area{
		rest.Post("/v1/backups/{backup}/undelete", fsm.DataWrite, "undeleteBackup",
			"Bring a deleted backup back from the bin", rest.Handle(undeleteBackup)),
		rest.Post("/v1/bin/undelete", fsm.DataWrite, "undeleteBackups",
			"Bring deleted backups back from the bin", rest.HandleJSON(undeleteBackups)),
		rest.Post("/v1/bin/empty", fsm.BackupsDelete, "emptyBin",
			"Delete backups in the bin for good", rest.HandleJSON(emptyBin)),
	}
}

func showBin(a *rest.API, v *fsm.View, b *fsm.Backup) BinFields {
	if b.Bin == nil {
		return BinFields{Restore: v.RestoreOf(b), SparedUntil: model.TimeOrNil(b.SparedUntil(table.At(a.Now())))}
	}

	return BinFields{
		BinUntil:  model.TimeOrNil(v.BinUntil(b)),
		DeletedBy: b.Bin.By,
		Change:    b.Bin.Change,
		Restore:   v.RestoreOf(b),
	}
}

func undeleteBackup(c *rest.Call) (Backup, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return Backup{}, err
	}

	return applyBackupCommand(c, &command.UndeleteBackups{IDs: []string{b.ID}})
}

func undeleteBackups(c *rest.Call, in *BinSelection) (BinResult, error) {
	chosen, err := in.choose(c)
	if err != nil {
		return BinResult{}, err
	}

	if len(in.Backups) == 0 {
		chosen = slices.DeleteFunc(chosen, func(b *fsm.Backup) bool { return b.IsUndo })
	}

	// If the user has meant just these, the command refuses them and names a way out.
	var skipped []string
	hasOwner := func(b *fsm.Backup) bool {
		return c.View.Clients.Has(b.Client) && c.View.Repositories.Has(b.Repository)
	}

	if len(in.Backups) == 0 && slices.ContainsFunc(chosen, hasOwner) {
		chosen = slices.DeleteFunc(chosen, func(b *fsm.Backup) bool {
			if !hasOwner(b) {
				skipped = append(skipped, b.ID)
			}
			return !hasOwner(b)
		})
	}

	out, err := in.take(c, chosen, func(ids []string) fsm.Command { return &command.UndeleteBackups{IDs: ids} })
	out.Skipped = skipped

	return out, err
}

func emptyBin(c *rest.Call, in *BinSelection) (BinResult, error) {
	chosen, err := in.choose(c)
	if err != nil {
		return BinResult{}, err
	}

	// The command refuses all backups if one of them is protected.
	var unprotected []*fsm.Backup
	for _, b := range chosen {
		refusal := cmp.Or(command.CheckUnprotected(b, table.At(c.Now())), command.CheckNotInUse(c.View.Tables, b))
		if refusal == nil {
			unprotected = append(unprotected, b)
		} else {
			err = refusal
		}
	}
	if err != nil && (len(in.Backups) > 0 || len(unprotected) == 0) {
		return BinResult{}, err
	}

	return in.take(c, unprotected, func(ids []string) fsm.Command { return &command.EmptyBin{IDs: ids} })
}

// take applies a command to the chosen backups. It names each, so that an approval doesn't cover later deletions.
func (in *BinSelection) take(
	c *rest.Call, chosen []*fsm.Backup, newCommand func(ids []string) fsm.Command,
) (_ BinResult, err error) {
	out := BinResult{Backups: []string{}, Remaining: max(0, len(chosen)-maxFromBin)}
	chosen = chosen[:len(chosen)-out.Remaining]
	out.Bytes = health.SpaceInBin(c.View, chosen)

	restores := map[string]bool{}
	for _, b := range chosen {
		out.Backups = append(out.Backups, b.ID)
		if restore := c.View.RestoreOf(b); restore != "" {
			restores[restore] = true
		}
	}
	out.Restores = len(restores)

	if len(chosen) > 0 && !in.DryRun {
		_, err = c.Apply(newCommand(out.Backups))
	}

	return out, err
}

// choose returns the selected backups that the user may see, the oldest first.
func (in *BinSelection) choose(c *rest.Call) ([]*fsm.Backup, error) {
	if !in.All && len(in.Backups) == 0 && in.Task+in.Client+in.Change == "" && in.Since == nil {
		return nil, rest.Invalid("backups", "name backups, a task, a client, a change or a time, or select all")
	}

	ofTask, err := ownerFilter(c, c.View.Tasks, "task", in.Task)
	if err != nil {
		return nil, err
	}
	ofClient, err := ownerFilter(c, c.View.Clients, "client", in.Client)
	if err != nil {
		return nil, err
	}

	all, err := in.candidates(c)
	all = slices.DeleteFunc(all, func(b *fsm.Backup) bool {
		entry := fsm.ValueOf(b.Bin)
		otherChange := in.Change != "" && entry.Change != in.Change
		tooEarly := in.Since != nil && entry.DeletedAt < table.At(*in.Since)

		return !ofTask(b.Task) || !ofClient(b.Client) || otherChange || tooEarly
	})

	slices.SortFunc(all, fsm.CompareStart)
	return slices.Compact(all), err
}

// candidates returns the named backups, or else all in the bin.
func (in *BinSelection) candidates(c *rest.Call) (all []*fsm.Backup, err error) {
	if len(in.Backups) == 0 {
		for _, b := range c.View.Backups.Walk("bin", false, nil) {
			if c.Sees(b) {
				all = append(all, b)
			}
		}
	}

	for _, ref := range in.Backups {
		id, err := c.BackupID(ref, false)
		if err != nil {
			return nil, err
		}

		b, ok := c.View.Backups.Get(id)
		if !ok || !c.Sees(b) {
			return nil, fsm.MissingObject("backup", ref)
		}
		if !c.IsRepeated() && b.Bin == nil {
			return nil, command.NotInBin(b)
		}

		all = append(all, b)
	}

	return all, nil
}

// ownerFilter returns a test for the ids of the tasks or clients that have had a name. "" matches all.
func ownerFilter[T any](c *rest.Call, t table.Table[T], noun, ref string) (func(id string) bool, error) {
	ids := model.MatchedIDs(c.View, t, ref)
	row, exists := t.Find(ref)
	if ref != "" && (len(ids) == 0 || exists && !c.Sees(row)) {
		return nil, rest.Unknown(noun, noun, ref)
	}

	return func(id string) bool { return ref == "" || slices.Contains(ids, id) }, nil
}
