package backupapi

import (
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// backupsByClient returns the filter of backups by their client, which may be SERVER/NAME.
func backupsByClient() listing.Filter[fsm.Backup] {
	f := rest.WithQualified(rest.ByClient[fsm.Backup]("client", nil), fsm.ServerClient)
	f.HasInView = func(v *fsm.View, b *fsm.Backup, key string) bool {
		if !fsm.IsRemoteID(key) {
			return b.Client == key
		}

		name := fsm.NameOf(v.Tombstones, v.Clients, b.Client) // a namesake in the cluster may stand for it
		return fsm.RemoteObjectID(model.ServerOfBackup(b), fsm.ServerClient, name) == key
	}

	return f
}

// backupsByTask returns the filter of backups by their task, which may be SERVER/NAME.
func backupsByTask() listing.Filter[fsm.Backup] {
	return rest.WithQualified(rest.ByTask("task", func(b *fsm.Backup, key string) bool {
		if !fsm.IsRemoteID(key) {
			return b.Task == key
		}
		return fsm.RemoteObjectID(model.ServerOfBackup(b), fsm.ServerTask, b.Task) == key
	}), fsm.ServerTask)
}
