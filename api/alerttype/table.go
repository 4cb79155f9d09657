package alerttype

// The names of the types. They are part of the API.
const (
	ACMEFailing             Name = "acme_failing"
	ApprovalPending         Name = "approval_pending"
	BackupFailed            Name = "backup_failed"
	BackupOdd               Name = "backup_odd"
	BackupOverdue           Name = "backup_overdue"
	BackupUnreadable        Name = "backup_unreadable"
	BackupsDamaged          Name = "backups_damaged"
	BackupsLost             Name = "backups_lost"
	BackupsStranded         Name = "backups_stranded"
	BucketCheckFailed       Name = "bucket_check_failed"
	BucketLocksEnding       Name = "bucket_locks_ending"
	BucketLocksMissing      Name = "bucket_locks_missing"
	BucketLocksWeakened     Name = "bucket_locks_weakened"
	BucketNotOwned          Name = "bucket_not_owned"
	BucketRetentionShort    Name = "bucket_retention_short"
	BucketTampered          Name = "bucket_tampered"
	BucketUnreachable       Name = "bucket_unreachable"
	BucketWithoutStorage    Name = "bucket_without_storage"
	CAExpiring              Name = "ca_expiring"
	CARotating              Name = "ca_rotating"
	CertificateEnded        Name = "certificate_ended"
	CertificateEnds         Name = "certificate_ends"
	CertificateNotInstalled Name = "certificate_not_installed"
	ClientNotJoined         Name = "client_not_joined"
	ClientOnTwoServers      Name = "client_on_two_servers"
	ClientWithoutBackup     Name = "client_without_backup"
	ClientWithoutTask       Name = "client_without_task"
	ClockAhead              Name = "clock_ahead"
	ClockUnconfirmed        Name = "clock_unconfirmed"
	CopiesOnOneMachine      Name = "copies_on_one_machine"
	CopyBehind              Name = "copy_behind"
	CopyDiffers             Name = "copy_differs"
	CopyFailed              Name = "copy_failed"
	CopyMissing             Name = "copy_missing"
	CopyUnmerged            Name = "copy_unmerged"
	CopyUntrimmed           Name = "copy_untrimmed"
	DataIncomplete          Name = "data_incomplete"
	DataMoved               Name = "data_moved"
	DefinitionsLost         Name = "definitions_lost"
	DrillCheckNotRun        Name = "drill_check_not_run"
	EarlierCluster          Name = "earlier_cluster"
	EntranceClosed          Name = "entrance_closed"
	FactorUnchecked         Name = "factor_unchecked"
	FilesEncrypted          Name = "files_encrypted"
	FilesUnread             Name = "files_unread"
	ConnectionBroken        Name = "link_broken"
	MaintenanceFailing      Name = "maintenance_failing"
	ManagerDiskFull         Name = "manager_disk_full"
	ManagerDiskLow          Name = "manager_disk_low"
	FolderUndeclared        Name = "folder_undeclared"
	ManagersAtOneSite       Name = "managers_at_one_site"
	MoveUnfinished          Name = "move_unfinished"
	NoFailureTolerance      Name = "no_failure_tolerance"
	NoLeader                Name = "no_leader"
	NoStateCopies           Name = "no_state_copies"
	NodeClock               Name = "node_clock"
	NodeCopied              Name = "node_copied"
	NodeDegraded            Name = "node_degraded"
	NodeInMaintenance       Name = "node_in_maintenance"
	NodeOffline             Name = "node_offline"
	NotificationsFailing    Name = "notifications_failing"
	OldCopiesKept           Name = "old_copies_kept"
	OtherCluster            Name = "other_cluster"
	PassthroughClosed       Name = "passthrough_closed"
	PostCommandFailed       Name = "post_command_failed"
	ProviderFailing         Name = "provider_failing"
	ProviderLeavers         Name = "provider_leavers"
	QuotaFull               Name = "quota_full"
	QuotaNearlyFull         Name = "quota_nearly_full"
	RehearsalFailed         Name = "rehearsal_failed"
	RehearsalOverdue        Name = "rehearsal_overdue"
	RemovableOverdue        Name = "removable_overdue"
	RepositoryAdopted       Name = "repository_adopted"
	RepositoryKey           Name = "repository_key"
	RepositoryUnknown       Name = "repository_unknown"
	RestoreDrillFailed      Name = "restore_drill_failed"
	RunQueued               Name = "run_queued"
	RunStalled              Name = "run_stalled"
	SecretUnknown           Name = "secret_unknown"
	ServerBacklog           Name = "server_backlog"
	ServerUnread            Name = "server_unread"
	ShortTimeouts           Name = "short_timeouts"
	SingleManager           Name = "single_manager"
	SourceAtRisk            Name = "source_at_risk"
	SourceMissing           Name = "source_missing"
	StateCopyFailed         Name = "state_copy_failed"
	StateCopyOverdue        Name = "state_copy_overdue"
	StateDiffers            Name = "state_differs"
	StateWentBack           Name = "state_went_back"
	StorageDamaged          Name = "storage_damaged"
	StorageDiskMissing      Name = "storage_disk_missing"
	StorageFillsUp          Name = "storage_fills_up"
	StorageInodesLow        Name = "storage_inodes_low"
	StorageNearlyFull       Name = "storage_nearly_full"
	StoragePutBack          Name = "storage_put_back"
	StorageUnreachable      Name = "storage_unreachable"
	StoragesUneven          Name = "storages_uneven"
	SyncConflict            Name = "sync_conflict"
	SyncDrift               Name = "sync_drift"
	SyncFailing             Name = "sync_failing"
	SyncPasswords           Name = "sync_passwords"
	SyncReview              Name = "sync_review"
	TaskStopped             Name = "task_stopped"
	TaskWithoutNode         Name = "task_without_node"
	TaskWithoutSchedule     Name = "task_without_schedule"
	TokenOfLeaver           Name = "token_of_leaver"
	VolumeNotAdded          Name = "volume_not_added"
)

// all has the types of alerts, sorted by name. A test compares it with docs/reference/alerts.md.
var all = []Type{
	{ACMEFailing, Heals, "The ACME authority issues no certificate", "Check https.acme and the DNS records"},
	{ApprovalPending, 0, "A change waits for a second user", "Grant or deny it"},
	{BackupFailed, 0, "The last backup of a task failed", "Fix the cause and run the task"},
	{BackupOdd, 0, "A backup is far smaller than the one before", "Check its files, then accept it"},
	{BackupOverdue, Clients | Heals, "The newest good backup is too old", "Check the task's nodes and run it"},
	{BackupUnreadable, 0, "A restore or verification has met damaged data", "Repair the repository"},
	{BackupsDamaged, 0, "A verification found damaged backups", "Repair the repository"},
	{BackupsLost, 0, "Backups were lost with a storage or its disk", "Bring the disk back, or back up again"},
	{BackupsStranded, 0, "Earlier backups are only on a storage that is out", "Bring the storage back"},
	{BucketCheckFailed, Heals, "A bucket has failed its check", "Fix the cause; the check repeats by itself"},
	{BucketLocksEnding, Heals, "A lock has less than a quarter of its period left",
		"Start or replace the storage, or check its rights"},
	{BucketLocksMissing, Heals, "Blobs in a bucket have no lock", "Check the storage's rights"},
	{BucketLocksWeakened, 0, "The locks of a bucket were removed or shortened",
		"Put the settings back, or acknowledge the change"},
	{BucketNotOwned, 0, "A storage may not use its bucket", "Give it a prefix of its own"},
	{BucketRetentionShort, 0, "The provider charges for longer than backups are kept", "Keep them longer"},
	{BucketTampered, 0, "Somebody else has changed objects in a bucket",
		"Replace the keys, verify, then acknowledge"},
	{BucketUnreachable, Heals, "A storage can't reach its bucket", "Check the network, the provider and the keys"},
	{BucketWithoutStorage, 0, "The storage of a bucket was removed",
		"Start another one, or give the bucket up"},
	{CAExpiring, 0, "The cluster's CA expires within a year", "Rotate it"},
	{CARotating, 0, "A rotation of the CA is not finished", "Take its next step"},
	{CertificateEnded, Heals, "A certificate has expired", "Renew or replace it"},
	{CertificateEnds, Heals, "A certificate expires soon", "Renew or replace it"},
	{CertificateNotInstalled, 0, "A new HTTPS certificate is not in use", "Fix the cause and issue another"},
	{ClientNotJoined, 0, "An enrolled machine has not joined in time", "Enrol it again"},
	{ClientOnTwoServers, 0, "A SEP sesam server still backs up a moved client", "Disable its old tasks"},
	{ClientWithoutBackup, Clients, "All backups of a client were deleted", "Back it up or delete it"},
	{ClientWithoutTask, Clients, "No task backs up a client", "Create a task"},
	{ClockAhead, Heals, "The cluster's time is in the future", "Correct the clocks, then confirm the time"},
	{ClockUnconfirmed, Heals, "The time has jumped, so nothing expires", "Check the clocks, then confirm the time"},
	{CopiesOnOneMachine, 0, "One machine has two copies, or a client and all its copies", "Use another machine"},
	{CopyBehind, Heals, "A copy has lacked backups for a day", "Check the storages, then repair the repository"},
	{CopyDiffers, 0, "Two copies have different content", "Find out which storage was changed"},
	{CopyFailed, Heals, "Jobs for a copy keep failing, or its last scrub or a removable disk's update has failed",
		"Fix the cause"},
	{CopyMissing, Heals, "A repository has too few copies", "Add a storage or change the placement"},
	{CopyUnmerged, 0, "The primary storage can't fetch the backups of another copy", "Repair the repository"},
	{CopyUntrimmed, 0, "A copy has data that the primary storage lacks", "Repair the repository"},
	{DataIncomplete, 0, "A backup has torn or partial data", "Run the alert's command, or accept it"},
	{DataMoved, 0, "A restored state expects data on the wrong storage", "Start the storage that has it"},
	{DefinitionsLost, 0, "A SEP sesam server has lost clients or tasks", "Refill it, or move or retire them"},
	{DrillCheckNotRun, 0, "A drill's check is overdue or could not run", "Fix the cause and repeat the drill"},
	{EarlierCluster, 0, "Nodes of an earlier cluster call a new one", "Recover its state, or stop them"},
	{EntranceClosed, 0, "A port for SEP sesam clients is closed", "Free the port or change the entrance"},
	{FactorUnchecked, 0, "Second factors are left to a provider", "Let bcm check them"},
	{FilesEncrypted, 0, "Files look encrypted, or a backup was rejected", "Remove the attacker, then restore them"},
	{FilesUnread, 0, "A backup could not read some files", "Give the agent access"},
	{ConnectionBroken, 0, "Two running managers don't reach each other", "Check the network between them"},
	{MaintenanceFailing, 0, "Prunes, removals of snapshots or verifications keep failing", "Fix the cause"},
	{ManagerDiskFull, Space, "The disk of a manager is full", "Free or add space"},
	{ManagerDiskLow, Space, "The disk of a manager is nearly full", "Free or add space"},
	{FolderUndeclared, 0, "A symlink hides a backup from limited users", "Correct it, or add the client's folder"},
	{ManagersAtOneSite, 0, "The loss of one site would leave no majority", "Spread them over three sites"},
	{MoveUnfinished, 0, "A move to a SEP sesam server has failed or waits", "Fix the cause and repeat the move"},
	{NoFailureTolerance, Heals, "No further manager may fail", "Start or add managers"},
	{NoLeader, 0, "The managers have no majority", "Start the missing managers"},
	{NoStateCopies, 0, "The cluster's state is not copied to storages", "Set a passphrase, or add a storage"},
	{NodeClock, Heals, "A node's clock is wrong", "Set it"},
	{NodeCopied, 0, "A node runs twice", "Stop the copy"},
	{NodeDegraded, 0, "A node works only in part", "Read its log and fix the cause"},
	{NodeInMaintenance, 0, "Maintenance has lasted a day, or hides the only copy", "End the maintenance"},
	{NodeOffline, Heals, "A node has failed or was shut down", "Start it, or put it into maintenance"},
	{NotificationsFailing, 0, "Messages don't reach a receiver or an address", "Correct it or the mail server"},
	{OldCopiesKept, 0, "A storage keeps data that has moved away", "Verify the data, then reclaim the space"},
	{OtherCluster, 0, "Another cluster answers at a manager's address", "Stop it, and replace the manager"},
	{PassthroughClosed, 0, "A SEP sesam server demands no login from the cluster", "Turn localFullAccess off"},
	{PostCommandFailed, 0, "The command after a backup failed", "Check the machine's services"},
	{ProviderFailing, Heals, "A provider of logins can't be asked", "Test it"},
	{ProviderLeavers, 0, "Too many users seem to have left a provider", "Check them, then force the sync"},
	{QuotaFull, Space, "New backups don't fit into a quota", "Raise the quota"},
	{QuotaNearlyFull, Space, "A quota will soon be reached", "Raise the quota"},
	{RehearsalFailed, Heals, "The rehearsal of a recovery failed", "Fix the cause and rehearse again"},
	{RehearsalOverdue, Heals, "No recovery was rehearsed in time", "Rehearse one"},
	{RemovableOverdue, Heals, "No removable disk was updated for ten days", "Mount one"},
	{RepositoryAdopted, 0, "A repository is newer than the state", "Add its client and tasks again"},
	{RepositoryKey, 0, "The key file of a repository is missing or wrong",
		"Keep its copies online, or give the client a new repository"},
	{RepositoryUnknown, 0, "A storage has a repository that the state lacks", "Adopt it, or remove it"},
	{RestoreDrillFailed, 0, "A restore drill failed", "Fix the cause and repeat the drill"},
	{RunQueued, Heals, "A backup or restore can't start for an hour", "Fix what it waits for"},
	{RunStalled, 0, "A run has made no progress for ten minutes", "Fix what it waits for"},
	{SecretUnknown, 0, "The cluster doesn't know a manager's secret", "Give it one of this cluster"},
	{ServerBacklog, Clients, "A SEP sesam server had problems before its first read", "Mend or retire its clients"},
	{ServerUnread, Heals, "The lists of a SEP sesam server are unreadable or old", "Check the server"},
	{ShortTimeouts, 0, "A manager's timeouts are too short for a large grid", "Raise them"},
	{SingleManager, Heals, "Only one manager has a vote", "Run three managers"},
	{SourceAtRisk, 0, "A database's log has a gap, or a backup found a risk", "Fix the cause; accept a gap"},
	{SourceMissing, 0, "A path of a task does not exist", "Restore it or remove it from the task"},
	{StateCopyFailed, Heals, "Some storages lack the newest state", "Check the storages and copy the state"},
	{StateCopyOverdue, Heals, "The state was not copied in time", "Check the storages and copy the state"},
	{StateDiffers, 0, "The state of a manager is damaged", "Remove the manager and check its hardware"},
	{StateWentBack, 0, "The managers started from an older image", "Repeat the lost changes"},
	{StorageDamaged, 0, "A storage has damaged or missing data", "Check its disk and repair the repositories"},
	{StorageDiskMissing, 0, "The directory of a storage lacks its data",
		"Mount its disk, or confirm a new one"},
	{StorageFillsUp, Space, "A storage will be full within two weeks", "Add space"},
	{StorageInodesLow, Space, "A storage has few free inodes", "Delete small files or move the storage"},
	{StorageNearlyFull, Space, "Less than a tenth of a storage is free", "Add space"},
	{StoragePutBack, 0, "A storage fetches lost data from another one", "Keep both online"},
	{StorageUnreachable, Heals, "No other node can connect to a storage", "Open its port or correct its address"},
	{StoragesUneven, 0, "An upgraded grid would gain by moving data", "Switch automatic moves on, or off"},
	{SyncConflict, 0, "Namesakes on SEP sesam servers are unlinked, or differ", "Link them, or keep them apart"},
	{SyncDrift, 0, "A managed SEP sesam server differs from the cluster", "Decide which side is right"},
	{SyncFailing, Heals, "A SEP sesam server can't be synchronised", "Fix the cause and synchronise it"},
	{SyncPasswords, 0, "A SEP sesam server lacks or refuses passwords", "Let the users log in, or change them"},
	{SyncReview, 0, "An earlier take-over may have given too much access", "Check the listed accounts"},
	{TaskStopped, 0, "A task has been disabled or paused for long", "Enable it or resume its schedule"},
	{TaskWithoutNode, 0, "All nodes of a task were removed", "Choose another node"},
	{TaskWithoutSchedule, 0, "Nothing starts a task", "Give it a schedule or a maximum age"},
	{TokenOfLeaver, 0, "An API token's creator has left", "Replace the token"},
	{VolumeNotAdded, Space, "A new volume would be less protected", "Add space that protects as well"},
}
