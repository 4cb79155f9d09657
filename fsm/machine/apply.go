package machine

import (
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/loss"
	"bcm/fsm/table"
)

// applyEntry applies one entry. It returns the stored answer when the request is a repetition.
// Otherwise, it checks the author's rights, applies the command completely or not at all,
// and writes the audit row.
func applyEntry(tx *fsm.Tx, e fsm.Entry, cmd fsm.Command) (fsm.Result, *fsm.Error) {
	key := e.By + "/" + e.ID
	if e.ID != "" {
		if a, ok := tx.Requests.Get(key); ok {
			return a.Replay(e)
		}
	}

	k := kindsByName[e.Kind]
	id, refused := tryCommand(tx, k, cmd)
	if refused != nil {
		tx.Rollback()
		refused = withValidMentions(refused)
		tx.Object = refusedObject(tx, k, cmd)
		tx.Mentions = command.RefusalMentions(tx.Tables, cmd)
	}

	result := fsm.Result{Index: tx.Index, ID: id}
	class, _ := fsm.SplitAuthor(e.By)
	audited := !k.Unaudited || tx.NeedsAuditRow
	if refused != nil {
		audited = class == "user"
	}

	if audited {
		tx.RecordEntry(e, refused)
		if refused == nil && tx.GrantedAuditRow != nil {
			recordGranted(tx)
		}
	}

	if e.ID != "" && (refused == nil || refused.Code != fsm.Denied) {
		storeAnswer(tx, key, e.Sum, result, refused)
	}

	return result, refused
}

// withValidMentions returns a refusal that can be encoded. The name in a refused request may be any bytes.
func withValidMentions(refused *fsm.Error) *fsm.Error {
	valid := *refused
	valid.Mentions = slices.DeleteFunc(slices.Clone(refused.Mentions), func(o fsm.ObjectRef) bool {
		return !utf8.ValidString(o.ID + o.Name)
	})

	return &valid
}

// tryCommand checks the author's rights and applies the command. A panic in a command counts as a
// refusal: all members have the same bug, and stopping them all would help nobody.
func tryCommand(tx *fsm.Tx, k fsm.CommandKind, cmd fsm.Command) (id string, refused *fsm.Error) {
	defer func() {
		if fault := recover(); fault != nil {
			id = ""
			refused = fsm.Errorf(fsm.Internal, "bug in %s: %v", k.Name, fault)
		}
	}()

	err := authorize(tx, k)
	before := syncedSums(tx)
	if err == nil {
		id, err = applyCommand(tx, cmd)
	}

	if err == nil {
		updateRevision(tx, before)
		if isLastingChange(tx, k, cmd, before) {
			command.OutdateStateCopies(tx)
		}

		return id, nil
	}

	if e, ok := errors.AsType[*fsm.Error](err); ok {
		return "", e
	}

	return "", fsm.Errorf(fsm.Internal, "%v", err)
}

// applyCommand checks the effects of a command and applies it. While approvals are required, it refuses a user's
// command that has taken something away.
func applyCommand(tx *fsm.Tx, cmd fsm.Command) (string, error) {
	isJudged := tx.GrantedAuditRow == nil && tx.AuthorUser() != nil && tx.ApprovalRule().Required
	done, err := carryOut(tx, cmd, isJudged)
	if err == nil && done.reason != "" {
		return "", fsm.Errorf(fsm.ApprovalRequired, "%s; another user must grant that", done.reason)
	}

	return done.id, err
}

// effect is what a command has done.
type effect struct {
	id      string
	detail  string // of its audit row, without the changes
	changes []fsm.FieldChange

	// Only if it was judged:
	reason string // why it needs an approval; "" if it doesn't
	loss   loss.Loss
}

func carryOut(tx *fsm.Tx, cmd fsm.Command, isJudged bool) (done effect, err error) {
	if err := checkEffects(tx, cmd); err != nil {
		return done, err
	}

	compares := isJudged && !tx.ReplaysBefore(16)
	if compares {
		tx.Watch()
	} else if isJudged {
		done.reason = command.LegacyLoss(tx, cmd)
	}

	describeChanges := watchChanges(tx, cmd)
	if done.id, err = cmd.Apply(tx); err != nil {
		return done, err
	}

	_, isDecision := cmd.(decision)
	if compares && !isDecision {
		done.loss = loss.Of(tx)
		done.reason = done.loss.Reason()
	}

	done.detail = tx.Detail
	done.changes = describeChanges()

	return done, nil
}

// isLastingChange reports whether a person has changed something that a recovery must not lose, such as a hold or a
// revoked token. Starting a backup or a restore is no such change.
func isLastingChange(tx *fsm.Tx, k fsm.CommandKind, cmd fsm.Command, before [4]table.Sum) bool {
	if tx.AuthorUser() == nil || tx.AwaitsFormat(17) {
		return false
	}

	switch cmd.(type) {
	case *command.ChangeStateCopies:
		return false
	case *command.ProtectBackup, *command.RevokeToken, *GrantApproval:
		return true
	}

	changesSettings := strings.HasSuffix(string(k.Right), ":write") || k.Right == fsm.BackupsDelete
	return changesSettings || syncedSums(tx) != before
}

// syncedSums returns the checksums of the tables that are synced to SEP sesam servers.
func syncedSums(tx *fsm.Tx) [4]table.Sum {
	return [4]table.Sum{tx.Users.Sum(), tx.Groups.Sum(), tx.ACLs.Sum(), tx.Credentials.Sum()}
}

// updateRevision begins a new revision when one of the synced tables has changed.
func updateRevision(tx *fsm.Tx, before [4]table.Sum) {
	if tx.Servers.Len() > 0 && syncedSums(tx) != before {
		command.NewRevision(tx)
	}
}
