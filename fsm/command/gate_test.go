package command_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

var passed = fsm.Outcome{Status: fsm.Succeeded, ReadBack: true}

func expire(env *fsmtest.Env, storage string, e fsm.Expiry) {
	env.ReportUsage(storage, fsm.UsageReport{
		Blobs:   3,
		Bytes:   30,
		Deleted: 10,
		Expiry:  e,
	})
}

func moverBackups(env *fsmtest.Env) (all []*fsm.Backup) {
	for b := range env.View().BackupsIn("r-mover") {
		all = append(all, b)
	}

	return all
}

// gateSteps happen to a repository on the storages "from" and "to".
var gateSteps = map[string]func(env *fsmtest.Env){
	"ask":          func(env *fsmtest.Env) { expire(env, "to", fsm.Expiry{Batch: env.View().Index, Unlisted: true}) },
	"asker-off":    func(env *fsmtest.Env) { markNode(env, "to", fsm.Offline) },
	"asker-on":     func(env *fsmtest.Env) { markNode(env, "to", fsm.Online) },
	"old-asker":    func(env *fsmtest.Env) { runProgram(env, "to", fsm.Previous) },
	"old-primary":  func(env *fsmtest.Env) { runProgram(env, "from", fsm.Previous) },
	"upgrade":      func(env *fsmtest.Env) { runProgram(env, "reader", fsm.Version) },
	"merge":        func(env *fsmtest.Env) { env.Merge("to", "from") },
	"new-blob":     func(env *fsmtest.Env) { env.ReportUsage("to", fsm.UsageReport{Blobs: 4, Contents: 77}) },
	"check":        func(env *fsmtest.Env) { env.Check(passed) },
	"failed-check": func(env *fsmtest.Env) { env.Check(fsm.Outcome{Status: fsm.Failed, Error: "no route"}) },
	"scrub":        func(env *fsmtest.Env) { env.Scrub("from", fsm.CopyReport{Blobs: 3}) },
	"lose":         func(env *fsmtest.Env) { env.ReportUsage("from", fsm.UsageReport{Blobs: 2, Lost: 1}) },
	"heal":         func(env *fsmtest.Env) { env.ReportUsage("from", fsm.UsageReport{Blobs: 3}) },
	"leave":        func(env *fsmtest.Env) { env.MustApply("node:from", &command.LeaveNode{ID: "from"}) },
	"restore":      func(env *fsmtest.Env) { env.RestoreSnapshot() },
	"backup":       func(env *fsmtest.Env) { env.BackUpMover("from") },
	"empty-bin":    func(env *fsmtest.Env) { env.MustApply("user:root", emptyMoverBin(env)) },

	"old-check": func(env *fsmtest.Env) {
		runProgram(env, "reader", fsm.Previous)
		env.Check(fsm.Outcome{Status: fsm.Succeeded})
	},
	"days": func(env *fsmtest.Env) {
		env.Now = env.Now.Add(49 * time.Hour)
		env.ReportUsage("spare", fsm.UsageReport{})
	},
	"promote": func(env *fsmtest.Env) {
		r, _ := env.View().Repositories.Get("r-mover")
		env.MustApply("plan:copy", &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: "to"})
	},
	"damage": func(env *fsmtest.Env) {
		damaged := []string{moverBackups(env)[0].Snapshot}
		env.Check(fsm.Outcome{
			Status:           fsm.Failed,
			Cause:            fsm.CauseDamage,
			Error:            "damaged",
			DamagedSnapshots: damaged,
		})
	},
	"delete": func(env *fsmtest.Env) {
		env.MustApply("user:root", &command.DeleteBackup{ID: moverBackups(env)[0].ID, Job: "forget"})
	},
	"check-bin": func(env *fsmtest.Env) {
		out := passed
		for b := range env.View().Backups.By("bin", "r-mover") {
			out.DamagedInBin = append(out.DamagedInBin, b.Snapshot)
		}

		env.Check(out)
	},
	"damage-in-bin": func(env *fsmtest.Env) {
		b := moverBackups(env)[0]
		env.MustApply("user:root", &command.DeleteBackup{ID: b.ID, Job: "forget"})
		env.Check(fsm.Outcome{Status: fsm.Succeeded, ReadBack: true, DamagedInBin: []string{b.Snapshot}})
	},
}

func markNode(env *fsmtest.Env, id string, to fsm.NodeStatus) {
	n, _ := env.View().Nodes.Get(id)
	env.MustApply("plan:members", &command.MarkNode{ID: id, From: n.Status, To: to})
}

// runProgram lets a node report the newest format that its program understands.
func runProgram(env *fsmtest.Env, id string, format int) {
	n, _ := env.View().Nodes.Get(id)
	env.MustApply("node:"+id, &command.ReportNode{
		ID:          id,
		Addresses:   n.Addresses,
		Capacity:    n.Capacity,
		Understands: format,
	})
}

func emptyMoverBin(env *fsmtest.Env) *command.EmptyBin {
	cmd := &command.EmptyBin{}
	for b := range env.View().Backups.By("bin", "r-mover") {
		cmd.IDs = append(cmd.IDs, b.ID)
	}

	return cmd
}

func TestPermitNeedsFreshEvidence(t *testing.T) {
	const granted, pending, refused = "granted", "pending", "refused"

	for steps, want := range map[string]string{
		"ask":                   pending,
		"ask check":             granted,
		"ask check backup":      granted,
		"check ask":             pending,
		"ask check ask":         pending,
		"ask check days":        pending,
		"ask check promote":     pending,
		"ask check lose heal":   pending,
		"ask failed-check":      refused,
		"ask old-check":         refused,
		"ask check lose":        refused,
		"ask check leave":       refused,
		"ask check restore":     refused,
		"ask damage":            refused,
		"ask damage check":      granted,
		"ask damage-in-bin":     refused,
		"ask old-check upgrade": pending,
		"ask old-asker check":   refused,
		"ask old-primary check": refused,
		"ask lose heal check":   granted,
		"ask check restore ask": refused,

		"ask damage-in-bin empty-bin": granted,
		"ask damage-in-bin check":     granted,
		"ask damage delete check-bin": refused,

		"ask asker-off check asker-on":       pending,
		"ask asker-off check asker-on check": granted,
	} {
		t.Run(steps, func(t *testing.T) {
			env := moverEnv(t)
			env.AddCopy("from", "to", fsm.CopyReport{})
			for step := range strings.FieldsSeq(steps) {
				gateSteps[step](env)
			}

			got := pending
			if p := dispatch.Permits(env.View(), "to")[0]; p.Granted {
				got = granted
			} else if p.Refused {
				got = refused
			}

			if v := env.View(); got != want {
				t.Errorf("got %s (%s), want %s", got, v.TrashVerdict(v.UsageOf("r-mover", "to"), v.At), want)
			}
		})
	}
}

func TestRefusalNamesTheBackups(t *testing.T) {
	env := moverEnv(t)
	expire(env, "from", fsm.Expiry{Batch: 1})
	gateSteps["damage"](env)

	v := env.View()
	got := v.TrashVerdict(v.UsageOf("r-mover", "from"), v.At).String()
	if want := "1 backup (" + moverBackups(env)[0].ID + ")"; !strings.Contains(got, want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
}

func TestDrainWaitsForEvidence(t *testing.T) {
	for steps, want := range map[string]bool{
		"":                           false,
		"check":                      false,
		"scrub":                      false,
		"scrub check":                false,
		"scrub merge check":          false,
		"merge check":                false,
		"merge scrub check":          true,
		"merge scrub check lose":     false,
		"merge scrub check new-blob": false,
		"merge scrub damage":         false,
	} {
		t.Run(steps, func(t *testing.T) {
			env := moverEnv(t)
			env.AddCopy("from", "to", fsm.CopyReport{})
			env.AssignMover("from")
			env.MustApply("user:root", &command.UpdateNode{ID: "to", Mode: new(fsm.Draining)})
			for step := range strings.FieldsSeq(steps) {
				gateSteps[step](env)
			}

			if _, err := env.Try("plan:drain", &command.DrainNode{ID: "to"}); (err == nil) != want {
				t.Errorf("got %v, want it drained: %v", err, want)
			}
		})
	}
}

func TestOldCopyIsTheLastDuringARefill(t *testing.T) {
	env := moverEnv(t)
	env.AddCopy("from", "to", fsm.CopyReport{})

	later := env.Now.Add(time.Hour)
	env.MustApply("node:from", storageReport("from", 0, env.Now, env.Now), storageReport("from", 0, later, later))
	env.AssignMover("from")
	env.MustApply("node:to", &command.LeaveNode{ID: "to"})

	env.Expect("user:root", &command.RemoveNode{ID: "to"}, fsm.Conflict, "holds the only complete copy")

	env.MustApply("user:root", &command.RemoveNode{ID: "to", Force: true})
	for r := range env.View().Repositories.By("storage", "from") {
		if r.HasData && r.LostAt == 0 {
			t.Errorf("got no loss of %s after the removal of its last copy", r.Name)
		}
	}
}

func TestRepairNamesDamageInTheBin(t *testing.T) {
	env := moverEnv(t)
	binned := moverBackups(env)[0]
	for step := range strings.FieldsSeq("damage delete") {
		gateSteps[step](env)
	}

	v := env.View()
	r, _ := v.Repositories.Get("r-mover")
	got := v.LossesOf(r).Backups
	if len(got) != 1 || got[0].ID != binned.ID {
		t.Errorf("got the losses %v, want backup %s", got, binned.ID)
	}

	check := &fsm.Job{Kind: fsm.VerifyJob, Repository: r.ID}
	check.IsCheck = true
	if got := dispatch.JobOrder(v, check).GateCheck.Bin; len(got) != 1 {
		t.Errorf("got a check of %v in the bin, want %s", got, binned.Snapshot)
	}
}

func TestPrimaryWithoutRoomForItsRefill(t *testing.T) {
	env := moverEnv(t)
	env.AddCopy("from", "to", fsm.CopyReport{})

	later := env.Now.Add(time.Hour)
	env.MustApply("node:from", storageReport("from", 0, env.Now, env.Now), storageReport("from", 0, later, later))

	copyJob := func(id, from, to string) *command.CreateJob {
		job := &command.CreateJob{ID: id, Kind: fsm.CopyJob, Repository: "r-mover"}
		job.Node, job.Storage = to, from
		return job
	}
	env.Expect("user:root", copyJob("update", "from", "to"), fsm.Conflict, "still getting the data")

	env.MustApply("plan:copy", copyJob("refill", "to", "from"))
	env.MustApply("plan:place", &command.AssignJob{ID: "refill", From: fsm.Queued, Node: "from"})
	env.MustApply("node:from", &command.FinishJob{ID: "refill", Attempt: 1, Outcome: fsm.Outcome{
		Status: fsm.Failed,
		Error:  "the disk is full",
		Copy:   &fsm.CopyReport{Full: true},
	}})

	r, _ := env.View().Repositories.Get("r-mover")
	if !env.View().CopyOn(r, "to").CanRelieve() {
		t.Fatal("the copy with the data can't replace the full primary")
	}

	env.MustApply("plan:copy", &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: "to"})
}

func TestCopyWithMoreBackupsRelievesAFullPrimary(t *testing.T) {
	env := moverEnv(t)
	env.AddCopy("from", "to", fsm.CopyReport{})
	env.BackUpMover("from")
	env.RestoreSnapshot()

	promote := func() *command.PromoteCopy {
		r, _ := env.View().Repositories.Get("r-mover")
		return &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: "to"}
	}
	env.Expect("plan:copy", promote(), fsm.Conflict, "lacks what was last stored")

	merge := &command.CreateJob{ID: "merge", Kind: fsm.CopyJob, Repository: "r-mover"}
	merge.Node, merge.Storage = "from", "to"
	merge.Merge = true
	env.MustApply("plan:copy", merge)
	env.MustApply("plan:place", &command.AssignJob{ID: "merge", From: fsm.Queued, Node: "from"})
	env.MustApply("node:from", &command.FinishJob{ID: "merge", Attempt: 1, Outcome: fsm.Outcome{
		Status: fsm.Failed,
		Error:  "the disk is full",
		Copy:   &fsm.CopyReport{Full: true},
	}})
	env.MustApply("plan:copy", promote())

	// The former primary has a backup of its own.
	v := env.View()
	r, _ := v.Repositories.Get("r-mover")
	former := v.CopyOn(r, "from")
	if former.State() != fsm.CopyAhead || former.CanRelieve() || v.Doubt(r).Permits() {
		t.Errorf("got the state %s and the verdict %q, want it to be merged first", former.State(), v.Doubt(r))
	}
}

// The managers went back to an image from before a move.
func TestUnrecordedOldCopyIsMergedFirst(t *testing.T) {
	env := moverEnv(t)
	env.ReportUsage("to", fsm.UsageReport{Blobs: 5, Bytes: 50})

	whyUnmerged := func() string {
		r, _ := env.View().Repositories.Get("r-mover")
		return env.View().WhyUnmerged(r)
	}
	if got, want := whyUnmerged(), "name-to "+fsm.MayBeNewer; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	env.Merge("to", "from")
	if got := whyUnmerged(); got != "" {
		t.Errorf("got %q after the merge, want nothing", got)
	}
}
