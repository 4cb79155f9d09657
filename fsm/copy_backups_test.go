package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// twoDisks is a repository that was created on the storage "from", and copied to "to" after its first backup.
type twoDisks struct{ *fsmtest.Env }

func newTwoDisks(env *fsmtest.Env) twoDisks {
	d := twoDisks{env}
	d.StoreMover()
	d.AddCopy("from", "to", fsm.CopyReport{Comparison: fsm.Comparison{Source: 1, Result: 1}})
	d.reportContents("from", 1)
	d.reportContents("to", 1)

	return d
}

func (d twoDisks) repository() *fsm.Repository {
	r, _ := d.View().Repositories.Get("r-mover")
	return r
}

// backups returns the stored backups, the oldest first.
func (d twoDisks) backups() []*fsm.Backup {
	return slices.SortedFunc(d.View().BackupsIn("r-mover"), func(a, b *fsm.Backup) int {
		return int(a.FinishedAt - b.FinishedAt)
	})
}

func (d twoDisks) reportContents(storage string, contents fsm.Digest) {
	d.ReportUsage(storage, fsm.UsageReport{Blobs: 3, Bytes: 30, Contents: contents})
}

func (d twoDisks) backUp() { d.BackUpMover(d.repository().Primary()) }

// run runs a job of the repository, and calls meanwhile before the job ends.
func (d twoDisks) run(job command.CreateJob, node string, meanwhile func()) {
	job.ID, job.Repository = fmt.Sprint("job-", d.View().Index), "r-mover"
	d.MustApply("plan:copy", &job)
	d.MustApply("plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: node})
	meanwhile()

	out := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{}, Stats: fsm.Stats{Files: 1}}
	d.MustApply("node:"+node, &command.FinishJob{ID: job.ID, Attempt: 1, Outcome: out})
}

func (d twoDisks) prune() { d.run(command.CreateJob{Kind: fsm.PruneJob}, "reader", func() {}) }

// swap makes "to" the primary. The former primary is not updated afterwards.
func (d twoDisks) swap() {
	d.MustApply("plan:copy", &command.PromoteCopy{Repository: "r-mover", From: d.repository().Index, Storage: "to"})
}

func (d twoDisks) recoverState() {
	d.MustApply("user:root", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
}

// unplugPrimary stops the primary storage, and returns its id.
func (d twoDisks) unplugPrimary() string {
	primary := d.repository().Primary()
	d.MustApply("node:"+primary, &command.LeaveNode{ID: primary})

	return primary
}

func TestReplicasOfEachBackup(t *testing.T) {
	for name, c := range map[string]struct {
		prepare     func(twoDisks)
		want        string // the storages of each backup, the oldest backup first
		readable    int    // backups without the primary
		needsNoDisk bool   // the primary can be removed without force
	}{
		"a complete copy":    {func(twoDisks) {}, "from+to", 1, true},
		"behind by a prune":  {twoDisks.prune, "from+to", 1, true},
		"behind by a backup": {twoDisks.backUp, "from+to from", 1, false},
		"a backup ends during the update": {func(d twoDisks) {
			d.run(command.CreateJob{Kind: fsm.CopyJob, Node: "to", Storage: "from"}, "to", d.backUp)
		}, "from+to from", 1, false},
		"behind by a backup in the bin": {func(d twoDisks) {
			d.backUp()
			id := d.backups()[1].ID
			d.MustApply("user:root", &command.DeleteBackup{ID: id, Job: "forget"})
			if b := d.Backup(id); b.Bin == nil {
				d.T.Fatal("the backup is not in the bin")
			}
		}, "from+to", 1, false},
		"a former primary, behind by a prune": {func(d twoDisks) {
			d.swap()
			d.prune()
		}, "from+to", 1, true},
		"a former primary, behind by a backup": {func(d twoDisks) {
			d.swap()
			d.backUp()
		}, "from+to to", 1, false},
		"the copy has lost a blob": {func(d twoDisks) {
			d.ReportUsage("to", fsm.UsageReport{Blobs: 2, Lost: 1, Contents: 1})
		}, "from", 1, false},
		"the copy has changed": {func(d twoDisks) { d.reportContents("to", 2) }, "from", 1, false},
		"the copy is newer than a recovered state": {func(d twoDisks) {
			d.recoverState()
			d.reportContents("to", 2)
		}, "from+to", 1, false},
		"the primary has got data back since the update": {func(d twoDisks) {
			heal := command.CreateJob{Kind: fsm.CopyJob, Node: "from", Storage: "to"}
			heal.Repair = true
			d.run(heal, "from", func() {})
		}, "from", 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := newTwoDisks(fsmtest.Populated(t))
			c.prepare(d)
			primary := d.unplugPrimary()

			if got := d.describeReplicas(); got != c.want {
				t.Errorf("the backups are on %q, want %q", got, c.want)
			}

			onlyOnPrimary := len(d.backups()) - strings.Count(c.want, "+")
			if got := d.View().BackupsOnlyOn(d.repository(), primary); len(got) != onlyOnPrimary {
				t.Errorf("%d backups are only on the primary, want %d", len(got), onlyOnPrimary)
			}

			for i, b := range d.backups() {
				if got := d.View().AwaitedStorage(b); (got == "") != (i < c.readable) {
					t.Errorf("backup %d waits for %q, want %d readable backups", i, got, c.readable)
				}
			}

			if _, err := d.Try("user:root", &command.RemoveNode{ID: primary}); (err == nil) != c.needsNoDisk {
				t.Errorf("removing the primary returns %v, want success: %t", err, c.needsNoDisk)
			}
		})
	}
}

func (d twoDisks) describeReplicas() string {
	var all []string
	for _, b := range d.backups() {
		var storages []string
		for _, c := range d.View().ReplicasWith(d.repository(), b) {
			storages = append(storages, c.Storage)
		}

		slices.Sort(storages)
		all = append(all, strings.Join(storages, "+"))
	}

	return strings.Join(all, " ")
}

func TestLastReplicaServesAListing(t *testing.T) {
	d := newTwoDisks(fsmtest.Populated(t))
	d.swap()
	d.backUp()

	serves := func() bool {
		copies := dispatch.RepositoryAccess(d.View(), "r-mover", "").Copies
		return slices.ContainsFunc(copies, func(c fsm.CopyAccess) bool { return c.Storage.ID == "from" && !c.Behind })
	}

	if serves() {
		t.Error("a former primary that is behind serves listings while the primary is online")
	}

	d.unplugPrimary()
	if !serves() {
		t.Error("the former primary serves no listing, although no other replica is online")
	}
}

func TestUnlistedSnapshotNeedsNoPrimary(t *testing.T) {
	d := newTwoDisks(fsmtest.Populated(t))
	d.recoverState()
	d.reportContents("to", 2)

	restore := &fsm.Job{Kind: fsm.RestoreJob, Repository: "r-mover"}
	restore.Snapshot = "unlisted"

	copies := dispatch.JobOrder(d.View(), restore).Repository.Copies
	if len(copies) != 2 || copies[1].Behind {
		t.Errorf("the restore may read %+v, want a second copy that suffices", copies)
	}
}
