package fsm

import "bcm/fsm/table"

// An older state lacks the backups that were made after it was saved. They become ordinary backups again:
//
//   - A restore keeps those of the present state, as long as it keeps their client.
//   - A verification reports all others as [UnknownSnapshot], and the cluster adopts them.
//   - Until then, [Unlisted] remembers their pins and holds.

// MaxUnknownSnapshots is how many unknown snapshots one verification reports. The next one reports the rest.
const MaxUnknownSnapshots = 1000

// UnknownSnapshot is a complete snapshot that the order of a verification has not named.
type UnknownSnapshot struct {
	ID     string   `cbor:"id"`
	Run    string   `cbor:"run"` // id of the backup that has made it
	Fence  Fence    `cbor:"fence"`
	Client string   `cbor:"client"`         // name at that time
	Task   string   `cbor:"task,omitempty"` // name at that time
	Paths  []string `cbor:"paths,omitempty"`

	StartedAt  table.Time `cbor:"started_at"`
	FinishedAt table.Time `cbor:"finished_at"`
	TakenAt    table.Time `cbor:"taken_at,omitempty"`
	Stats      Stats      `cbor:"stats"`
	Cursor     *Cursor    `cbor:"cursor,omitempty"`
	MachineID  string     `cbor:"machine,omitempty"` // see [Machine.ID]

	Links ResolvedPaths `cbor:"links,omitempty"`
}

// AdoptedID returns the id of the backup that adopts a snapshot. A schedule may use the id of its run again.
func AdoptedID(snapshot string) string { return DeriveID("adopted", snapshot) }

// BackupOfSnapshot returns the backup that has adopted a snapshot, or else the one with the id of its run.
func (t *Tables) BackupOfSnapshot(snapshot, run string) (*Backup, bool) {
	if b, ok := t.Backups.Get(AdoptedID(snapshot)); ok {
		return b, true
	}

	return t.Backups.Get(run)
}

// UnlistedSetting is the name of the setting with an [Unlisted].
const UnlistedSetting = "recovery.unlisted"

// Unlisted is what restores of the state know about the backups that it doesn't list.
type Unlisted struct {
	Protected []UnlistedBackup `cbor:"protected,omitempty"`
	// CompleteIn is the last recovery epoch that began with all backups of its clients.
	CompleteIn uint64 `cbor:"complete_in,omitempty"`
}

// UnlistedBackup is a pinned or held backup whose client a restore has taken away.
type UnlistedBackup struct {
	Repository string          `cbor:"repository"`
	Snapshot   UnknownSnapshot `cbor:"snapshot"`
	BackupProtection
}

// Unlisted returns what is known about the backups that the state doesn't list.
func (t *Tables) Unlisted() (u Unlisted) {
	t.readSetting(UnlistedSetting, &u)
	return u
}

// MayLackBackupsSince returns since when a repository may have backups that the cluster can adopt, 0 if nothing
// suggests that.
func (t *Tables) MayLackBackupsSince(r *Repository) (since table.Time) {
	if !r.HasData || r.Primary() == "" {
		return 0
	}

	if t.FoundRepositories.Has(r.ID) { // its clients are added again, and their tasks before the first new backup
		for b := range t.BackupsIn(r.ID) {
			c, _ := t.Clients.Get(b.Client)
			since = max(since, c.CreatedAt)
		}
	}

	if r.CreatedAt < t.ReplacedAt() && t.Unlisted().CompleteIn != t.Epoch() {
		since = max(since, t.ReplacedAt())
	}

	return since
}

// backupSearchWindow ends the search for unknown backups before the row of its job is dropped.
const backupSearchWindow = KeepDeleted / 3

// BackupSearch returns the id of the verification that looks for the backups that an older state lacks, and since when
// it is due. The id is empty if none is.
func (t *Tables) BackupSearch(r *Repository, now table.Time) (id string, since table.Time) {
	since = t.MayLackBackupsSince(r)
	if since == 0 || now.Sub(since) > backupSearchWindow {
		return "", 0
	}

	return DeriveID("adopt", r.ID, since.String()), since
}

// MayHaveUnknownSuccessor reports whether the repository of a backup has yet to be searched for newer ones.
func (t *Tables) MayHaveUnknownSuccessor(b *Backup, now table.Time) bool {
	r, ok := t.Repositories.Get(b.Repository)
	if !ok {
		return false
	}

	id, since := t.BackupSearch(r, now)
	search, hasBegun := t.Jobs.Get(id)
	isDone := hasBegun && search.Status.Ended()

	return id != "" && !isDone && b.CreatedAt < since
}
