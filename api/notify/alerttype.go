package notify

import (
	"fmt"
	"slices"

	"bcm/internal/spelling"
)

// AlertType is a type of alert.
type AlertType struct {
	Name    string
	Section ReportSection
	Meaning string
	Remedy  string
}

// ReportSection is the part of the daily report that covers an alert.
type ReportSection int

// The sections of the daily report.
const (
	Other ReportSection = iota
	Clients
	Space
)

// AlertTypes returns all types, sorted by name.
func AlertTypes() []AlertType { return slices.Clone(all) }

// AlertTypeCompletions returns the name and the meaning of each type, separated by a tab, for shells.
func AlertTypeCompletions() (lines []string) {
	for _, t := range all {
		lines = append(lines, t.Name+"\t"+t.Meaning)
	}

	return lines
}

// alertTypeNamed returns the type with a name.
func alertTypeNamed(name string) (AlertType, bool) {
	i := slices.IndexFunc(all, func(t AlertType) bool { return t.Name == name })
	if i < 0 {
		return AlertType{}, false
	}

	return all[i], true
}

// CheckAlertTypes returns an error that suggests the nearest type if a name is unknown. Names in stored are
// always accepted, so that a receiver that was saved with a misspelt type can still be changed.
func CheckAlertTypes(names, stored []string) error {
	for _, name := range names {
		_, ok := alertTypeNamed(name)
		if ok || slices.Contains(stored, name) {
			continue
		}

		name = fmt.Sprintf("%.64s", name) // bounds the work
		nearest := slices.MinFunc(all, func(a, b AlertType) int {
			return spelling.Distance(name, a.Name) - spelling.Distance(name, b.Name)
		})

		return fmt.Errorf("%q is not a type of alert; did you mean %q?", name, nearest.Name)
	}

	return nil
}

// all has the types of alerts, sorted by name. A test compares it with docs/reference/alerts.md.
var all = []AlertType{
	{"acme_failing", Other, "The ACME authority issues no certificate", "Check https.acme and the DNS records"},
	{"approval_pending", Other, "A change waits for a second user", "Grant or deny it"},
	{"backup_failed", Other, "The last backup of a task failed", "Fix the cause and run the task"},
	{"backup_odd", Other, "A backup is far smaller than the one before", "Check its files, then accept it"},
	{"backup_overdue", Clients, "The newest good backup is too old", "Check the task's nodes and run it"},
	{"backup_unreadable", Other, "A restore or verification has met damaged data", "Repair the repository"},
	{"backups_damaged", Other, "A verification found damaged backups", "Repair the repository"},
	{"backups_lost", Other, "Backups were lost with a storage or its disk", "Bring the disk back, or back up again"},
	{"backups_stranded", Other, "Earlier backups are only on a storage that is out", "Bring the storage back"},
	{"bucket_check_failed", Other, "A bucket has failed its check", "Fix the cause; the check repeats by itself"},
	{"bucket_locks_ending", Other, "A lock has less than a quarter of its period left",
		"Start or replace the storage, or check its rights"},
	{"bucket_locks_missing", Other, "Blobs in a bucket have no lock", "Check the storage's rights"},
	{"bucket_locks_weakened", Other, "The locks of a bucket were removed or shortened",
		"Put the settings back, or acknowledge the change"},
	{"bucket_not_owned", Other, "A storage may not use its bucket", "Give it a prefix of its own"},
	{"bucket_retention_short", Other, "The provider charges for longer than backups are kept", "Keep them longer"},
	{"bucket_tampered", Other, "Somebody else has changed objects in a bucket",
		"Replace the keys, verify, then acknowledge"},
	{"bucket_unreachable", Other, "A storage can't reach its bucket", "Check the network, the provider and the keys"},
	{"bucket_without_storage", Other, "The storage of a bucket was removed",
		"Start another one, or give the bucket up"},
	{"ca_expiring", Other, "The cluster's CA expires within a year", "Rotate it"},
	{"ca_rotating", Other, "A rotation of the CA is not finished", "Take its next step"},
	{"certificate_ended", Other, "A certificate has expired", "Renew or replace it"},
	{"certificate_ends", Other, "A certificate expires soon", "Renew or replace it"},
	{"certificate_not_installed", Other, "A new HTTPS certificate is not in use", "Fix the cause and issue another"},
	{"client_not_joined", Other, "An enrolled machine has not joined in time", "Enrol it again"},
	{"client_on_two_servers", Other, "A SEP sesam server still backs up a moved client", "Disable its old tasks"},
	{"client_without_backup", Clients, "All backups of a client were deleted", "Back it up or delete it"},
	{"client_without_task", Clients, "No task backs up a client", "Create a task"},
	{"clock_ahead", Other, "The cluster's time is in the future", "Correct the clocks, then confirm the time"},
	{"clock_unconfirmed", Other, "The time has jumped, so nothing expires", "Check the clocks, then confirm the time"},
	{"copies_on_one_machine", Other, "Two copies of a repository share a machine", "Add a disk on another machine"},
	{"copy_behind", Other, "A copy has lacked backups for a day", "Check the storages, then repair the repository"},
	{"copy_differs", Other, "Two copies have different content", "Find out which storage was changed"},
	{"copy_failed", Other, "Jobs for a copy keep failing", "Fix the cause"},
	{"copy_missing", Other, "A repository has too few copies", "Add a storage or change the placement"},
	{"copy_unmerged", Other, "The primary storage can't fetch the backups of another copy", "Repair the repository"},
	{"copy_untrimmed", Other, "A copy has data that the primary storage lacks", "Repair the repository"},
	{"data_incomplete", Other, "A backup has torn or partial data", "Run the alert's command, or accept it"},
	{"data_moved", Other, "A restored state expects data on the wrong storage", "Start the storage that has it"},
	{"definitions_lost", Other, "A SEP sesam server has lost clients or tasks", "Refill it, or move or retire them"},
	{"drill_check_not_run", Other, "A drill's check is overdue or could not run", "Fix the cause and repeat the drill"},
	{"earlier_cluster", Other, "Nodes of an earlier cluster call a new one", "Recover its state, or stop them"},
	{"entrance_closed", Other, "A port for SEP sesam clients is closed", "Free the port or change the entrance"},
	{"factor_unchecked", Other, "Second factors are left to a provider", "Let bcm check them"},
	{"files_unread", Other, "A backup could not read some files", "Give the agent access"},
	{"maintenance_failing", Other, "Prunes, removals of snapshots or verifications keep failing", "Fix the cause"},
	{"manager_disk_full", Space, "The disk of a manager is full", "Free or add space"},
	{"manager_disk_low", Space, "The disk of a manager is nearly full", "Free or add space"},
	{"managers_at_one_site", Other, "The loss of one site would leave no majority", "Spread them over three sites"},
	{"move_unfinished", Other, "A move to a SEP sesam server has failed or waits", "Fix the cause and repeat the move"},
	{"no_failure_tolerance", Other, "No further manager may fail", "Start or add managers"},
	{"no_leader", Other, "The managers have no majority", "Start the missing managers"},
	{"no_state_copies", Other, "The cluster's state is not copied to storages", "Set a passphrase"},
	{"node_clock", Other, "A node's clock is wrong", "Set it"},
	{"node_copied", Other, "A node runs twice", "Stop the copy"},
	{"node_degraded", Other, "A node works only in part", "Read its log and fix the cause"},
	{"node_in_maintenance", Other, "Maintenance has lasted a day, or hides the only copy", "End the maintenance"},
	{"node_offline", Other, "A node has failed or was shut down", "Start it, or put it into maintenance"},
	{"notifications_failing", Other, "Messages don't reach a receiver or an address", "Correct it or the mail server"},
	{"old_copies_kept", Other, "A storage keeps data that has moved away", "Verify the data, then reclaim the space"},
	{"other_cluster", Other, "Another cluster answers at a manager's address", "Stop it, and replace the manager"},
	{"passthrough_closed", Other, "A SEP sesam server demands no login from the cluster", "Turn localFullAccess off"},
	{"post_command_failed", Other, "The command after a backup failed", "Check the machine's services"},
	{"provider_failing", Other, "A provider of logins can't be asked", "Test it"},
	{"provider_leavers", Other, "Too many users seem to have left a provider", "Check them, then force the sync"},
	{"quota_full", Space, "New backups don't fit into a quota", "Raise the quota"},
	{"quota_nearly_full", Space, "A quota will soon be reached", "Raise the quota"},
	{"rehearsal_failed", Other, "The rehearsal of a recovery failed", "Fix the cause and rehearse again"},
	{"rehearsal_overdue", Other, "No recovery was rehearsed in time", "Rehearse one"},
	{"repository_adopted", Other, "A repository is newer than the state", "Add its client and tasks again"},
	{"repository_key", Other, "The key file of a repository is missing or wrong",
		"Keep its copies online, or give the client a new repository"},
	{"repository_unknown", Other, "A storage has a repository that the state lacks", "Adopt it, or remove it"},
	{"restore_drill_failed", Other, "A restore drill failed", "Fix the cause and repeat the drill"},
	{"run_queued", Other, "A backup or restore can't start for an hour", "Fix what it waits for"},
	{"run_stalled", Other, "A run has made no progress for ten minutes", "Fix what it waits for"},
	{"secret_unknown", Other, "The cluster doesn't know a manager's secret", "Give it one of this cluster"},
	{"server_backlog", Clients, "A SEP sesam server had problems before its first read", "Mend or retire its clients"},
	{"server_unread", Other, "The lists of a SEP sesam server are unreadable or old", "Check the server"},
	{"single_manager", Other, "Only one manager has a vote", "Run three managers"},
	{"source_at_risk", Other, "A database's log has a gap, or a backup found a risk", "Fix the cause; accept a gap"},
	{"source_missing", Other, "A path of a task does not exist", "Restore it or remove it from the task"},
	{"state_copy_failed", Other, "Some storages lack the newest state", "Check the storages and copy the state"},
	{"state_copy_overdue", Other, "The state was not copied in time", "Check the storages and copy the state"},
	{"state_differs", Other, "The state of a manager is damaged", "Remove the manager and check its hardware"},
	{"state_went_back", Other, "The managers started from an older image", "Repeat the lost changes"},
	{"storage_damaged", Other, "A storage has damaged or missing data", "Check its disk and repair the repositories"},
	{"storage_disk_missing", Other, "The directory of a storage lacks its data",
		"Mount its disk, or confirm a new one"},
	{"storage_fills_up", Space, "A storage will be full within two weeks", "Add space"},
	{"storage_inodes_low", Space, "A storage has few free inodes", "Delete small files or move the storage"},
	{"storage_nearly_full", Space, "Less than a tenth of a storage is free", "Add space"},
	{"storage_put_back", Other, "A storage fetches lost data from another one", "Keep both online"},
	{"storage_unreachable", Other, "No other node can connect to a storage", "Open its port or correct its address"},
	{"storages_uneven", Other, "An upgraded grid would gain by moving data", "Switch automatic moves on, or off"},
	{"sync_conflict", Other, "Namesakes on SEP sesam servers are unlinked, or differ", "Link them, or keep them apart"},
	{"sync_drift", Other, "A managed SEP sesam server differs from the cluster", "Decide which side is right"},
	{"sync_failing", Other, "A SEP sesam server can't be synchronised", "Fix the cause and synchronise it"},
	{"sync_passwords", Other, "A SEP sesam server lacks or refuses passwords", "Let the users log in, or change them"},
	{"sync_review", Other, "An earlier take-over may have given too much access", "Check the listed accounts"},
	{"task_stopped", Other, "A task has been disabled or paused for long", "Enable it or resume its schedule"},
	{"task_without_node", Other, "All nodes of a task were removed", "Choose another node"},
	{"task_without_schedule", Other, "Nothing starts a task", "Give it a schedule or a maximum age"},
	{"volume_not_added", Space, "A new volume would be less protected", "Add space that protects as well"},
}
