package hiding

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/machine"
)

// Each table and each command of users is declared in this file, or has a case in [Filter.checkEffect]. An undeclared
// one is closed to all users from whom anything is hidden, and fails the tests.

// judge reports whether the user may see a row, and whether its table is declared.
func (f *Filter) judge(row any) (visible, declared bool) {
	switch r := row.(type) {
	// Hidden with their guards; see [fsm.Tables.GuardsOf].
	case Guards, *fsm.Repository, *fsm.Client, *fsm.Schedule, *fsm.Task, *fsm.Assignment, *fsm.Backup, *fsm.Job,
		*fsm.ACL, *fsm.ClientMove, *fsm.KeptClient:
		return !f.isGuarded(row), true
	case *fsm.RemoteObject:
		return f.seesRemote(r), true

	// Hidden with the objects that they name.
	case *fsm.Node:
		return f.seesNode(r.ID), true
	case *fsm.Certificate:
		return r.IsShared() || f.seesNode(r.Node), true
	case *fsm.Token:
		return f.seesToken(r), true
	case *fsm.Approval:
		return !f.isGuarded(r) && f.seesApproval(r), true
	case *fsm.Notification:
		return f.seesNotification(r), true
	case *fsm.Event:
		return !f.isGuarded(r) && f.seesEvent(r), true

	// Public: rights alone decide. nil stands for no object.
	case nil, *fsm.Setting, *fsm.User, *fsm.Group, *fsm.Credential, *fsm.Provider, *fsm.SesamServer, *fsm.Receiver,
		*fsm.Bucket, *fsm.FoundRepository:
		return true, true

	// Shown only as a part of another row, or never.
	case *fsm.RepositoryCopy, *fsm.RepositoryUsage, *fsm.RunWarnings, *fsm.WarningList, *fsm.Division, *fsm.Part,
		*fsm.HistoryMonth, *fsm.KnownAlert, *fsm.Resolution, *fsm.Tombstone, *fsm.Login, *fsm.ServerPassword,
		*fsm.StoredAnswer, *fsm.Piece, *fsm.Pairing:
		return false, true
	}

	return false, false
}

// openTables has the tables whose rows an audit row or an alert may name, also after their removal.
var openTables = []string{
	fsm.SettingSchema.Name, fsm.UserSchema.Name, fsm.GroupSchema.Name, fsm.CredentialSchema.Name,
	fsm.ProviderSchema.Name, fsm.SesamServerSchema.Name, fsm.ReceiverSchema.Name, fsm.BucketSchema.Name,
	fsm.FoundRepositorySchema.Name, fsm.TokenSchema.Name, fsm.CertificateSchema.Name, fsm.LoginSchema.Name,
	fsm.ResolutionSchema.Name, fsm.ServerPasswordSchema.Name,
}

// guardedByState has the commands that check the guards of their objects when they are applied.
var guardedByState = []string{
	"client.create", "client.update", "client.remove", "task.remove", "assignment.server",
	"schedule.create", "schedule.update", "schedule.remove", "group.create", "group.remove",
	"repository.update", "repository.adopt", "repository.remove", "repository.repair", "repository.extend",
	"backup.create", "backup.cancel", "backup.accept", "backup.reject", "backup.protect", "backup.delete",
	"backup.undelete",
	"backup.empty-bin", "backup.download", "job.cancel", "node.reclaim", "server.launch",
	"approval.create", "approval.deny", "server.annotate", "sync.link", "server.edit", "client.move",
}

// gridCommands concern the grid as a whole, so rights alone decide. Their refusals may name hidden objects.
var gridCommands = []string{
	"certificate.share", "certificate.release",
	"ca.rotate", "gossip.rotate", "clock.confirm", "balance.plan", "certificate.install", "bucket.acknowledge",
	"server.add", "server.update", "server.call", "server.retry", "server.disable", "server.enable",
}

// publicCommands neither use nor name an object that can be hidden.
var publicCommands = []string{
	"setting.put", "setting.change", "recovery.change", "recovery.kit", "cluster.transfer", "cluster.remove",
	"user.remove", "user.password", "session.end", "factor.add", "factor.remove", "factor.codes", "factor.reset",
	"provider.remove", "credential.create", "credential.remove", "receiver.put", "receiver.remove", "mail.set",
}

var errUndeclared = fsm.Errorf(fsm.Denied, "only a user from whom nothing is hidden may do that")

// checkDeclared refuses a command that no list has.
func checkDeclared(cmd fsm.Command) error {
	if slices.Contains(slices.Concat(guardedByState, gridCommands, publicCommands), machine.NameOfCommand(cmd)) {
		return nil
	}
	return errUndeclared
}
