package command

import (
	"cmp"
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// Before format 16, a list of commands decided on approvals. Older logs need it, so this file never changes.

// LegacyLoss returns why a command needs an approval, or "". Call it before the command is applied.
func LegacyLoss(tx *fsm.Tx, cmd fsm.Command) string {
	switch c := cmd.(type) {
	case *UpdateTask:
		return legacyRetentionLoss(tx, c)
	case *DeleteBackup:
		return legacyDeletionLoss(tx, c.ID)
	case *ProtectBackup:
		return legacyProtectionLoss(tx, c)
	case *EmptyBin:
		return "it deletes " + fsm.Plural(len(c.IDs), "backup") + " in the bin for good"
	case *RemoveClient:
		return legacyClientLoss(tx, c.ID)
	case *MoveClients:
		plans, _ := sesamclient.PlanMoves(tx.Tables, c.Request, tx.At) // Apply reports the error
		return c.describeLoss(tx, plans)
	case *EditRemote:
		change, _ := c.plan(tx) // likewise
		return change.Loss
	case *ChangeSettings:
		return legacySettingsLoss(tx, c)
	case *ConfirmTime:
		if clock := tx.Clock(); clock.Unconfirmed() {
			return fmt.Sprintf("it lets holds end and backups expire after a step of the time from %s to %s",
				clock.Before, tx.LeaderTime)
		}
	}

	return legacyDataLoss(tx, cmd)
}

func legacyDataLoss(tx *fsm.Tx, cmd fsm.Command) string {
	switch c := cmd.(type) {
	case *RemoveNode:
		return legacyStorageLoss(tx, c.ID)
	case *RemoveBucket:
		return describeBucketRemoval(tx.Tables, c.ID)
	case *RemoveRepository:
		return c.describe(tx)
	case *ReclaimCopies:
		return c.describe(tx)
	case *RepairRepository:
		r, ok := tx.Repositories.Get(c.Repository)
		if ok && c.GiveUp != "" {
			return "it gives up " + tx.LossesOf(r).String()
		}
	}

	return ""
}

func legacyRetentionLoss(tx *fsm.Tx, c *UpdateTask) string {
	t, ok := tx.Tasks.Get(c.ID)
	if !ok || c.Retention == nil {
		return ""
	}

	before, after := t.Retention, *c.Retention
	if !tx.ReplaysBefore(7) {
		before, after = before.WithDefaults(), after.WithDefaults()
	}
	if !after.KeepsLess(before) {
		return ""
	}

	return fmt.Sprintf("it shortens the retention of task %s from %s to %s", t.Name, t.Retention, *c.Retention)
}

// legacyDeletionLoss lets one backup be deleted in ten minutes, unless it is the last good one of its task.
func legacyDeletionLoss(tx *fsm.Tx, id string) string {
	const interval = 10 * time.Minute

	b, ok := tx.Backups.Get(id)
	if !ok || !b.IsStored() {
		return ""
	}
	if b.Task != "" && tx.Backups.Count("good", b.Task) == 1 {
		return fmt.Sprintf("it deletes the last good backup of its task, %s", b.ID)
	}

	for _, e := range tx.Events.Walk(table.ChangedIndex, true, nil) {
		if tx.At.Sub(e.CreatedAt) >= interval {
			break
		}

		class, _ := fsm.SplitAuthor(e.By)
		counts := e.By == tx.By || class == "user" && !tx.ReplaysBefore(7)
		if e.Action == "backup.delete" && e.Result == "" && counts {
			return fmt.Sprintf("it deletes backup %s within %v of another", b.ID, interval)
		}
	}

	return ""
}

func legacyProtectionLoss(tx *fsm.Tx, c *ProtectBackup) string {
	b, ok := tx.Backups.Get(c.ID)
	if !ok {
		return ""
	}

	after, err := c.protectionAfter(tx, b.BackupProtection)
	if err == nil && after.IsWeaker(&b.BackupProtection, tx.SureTime()) {
		return "it gives up the protection of backup " + b.ID
	}

	return ""
}

func legacyClientLoss(tx *fsm.Tx, id string) string {
	client, ok := tx.Clients.Get(id)
	if !ok {
		return ""
	}

	for _, id := range client.Repositories() {
		r, ok := tx.Repositories.Get(id)
		if ok && r.HasData {
			return fmt.Sprintf("it removes client %s, of which repository %s has data", client.Name, r.Name)
		}
	}

	return ""
}

func legacyStorageLoss(tx *fsm.Tx, id string) string {
	n, ok := tx.Nodes.Get(id)
	if !ok {
		return ""
	}

	r := tx.RepositoryWithDataOn(n.ID)
	if r == nil && !tx.ReplaysBefore(16) {
		r = cmp.Or(tx.RepositoriesOnlyOn(n)...) // an old copy
	}
	if r == nil {
		return ""
	}

	return fmt.Sprintf("it removes storage %s, which has data of repository %s", n.Name, r.Name)
}

func legacySettingsLoss(tx *fsm.Tx, c *ChangeSettings) string {
	if c.Approval != nil && !*c.Approval && tx.ApprovalRule().Required {
		return "it lets one person alone make destructive changes"
	}
	if c.Bin != nil && c.Bin.Keep < tx.BinRule().Keep {
		return "it shortens the time for which deleted backups can be undeleted"
	}

	return ""
}

// CheckAccess checks all backups for a user who grants the command. Its approval names only the first.
func (c *EmptyBin) CheckAccess(tx *fsm.Tx) error {
	for _, id := range c.IDs {
		b, ok := tx.Backups.Get(id)
		if ok && tx.CheckAccess(tx.GuardsOf(b)...) != nil {
			return fsm.Errorf(fsm.Denied, "user %s may not delete all of these backups", tx.AuthorUser().Name)
		}
	}

	return nil
}
