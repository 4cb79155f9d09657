package fsmtest

import (
	"fmt"
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// WithCopy returns a test environment with a repository on s1 and s2 that has one backup.
func WithCopy(t *testing.T) *Env {
	env := Populated(t)
	env.MustApply("user:root", &command.CreateClient{
		ID:         "c4",
		Name:       "far",
		Repository: fsm.NewRepository{ID: "r4", Password: []byte("sealed")},
	})

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c4",
		Managers: []string{"b1"},
		Storages: []string{"s1", "s2"},
	})

	env.BackupOf("far")
	return env
}

// BackupOf makes a backup into r4.
func (env *Env) BackupOf(id string) {
	env.T.Helper()
	r, _ := env.View().Repositories.Get("r4")
	env.MustApply("user:op", &command.CreateBackup{ID: id, Client: "c4", Source: &fsm.Source{Paths: []string{"/x"}}})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "b1",
		Storages: r.Storages[:1],
	})

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id},
	})
}

// NewRepository returns the command that gives a client a new repository.
func NewRepository(client, id string) *command.UpdateClient {
	return &command.UpdateClient{ID: client, NewRepository: &fsm.NewRepository{ID: id, Password: []byte("new")}}
}

// ReportData reports that a storage has some bytes in namespaces.
func (env *Env) ReportData(storage string, bytes int64, namespaces ...string) {
	env.T.Helper()
	cmd := &command.ReportUsage{}
	for _, namespace := range namespaces {
		cmd.Reports = append(cmd.Reports, fsm.UsageReport{Repository: namespace, Blobs: min(bytes, 5), Bytes: bytes})
	}

	env.MustApply("node:"+storage, cmd)
}

// Describe records the description of a repository whose client had two copies.
func (env *Env) Describe(id, name string) {
	env.T.Helper()
	env.MustApply("system:adopt", &command.DescribeRepository{ID: id, Description: fsm.RepositoryDescription{
		Name:     name,
		Password: []byte("sealed " + id),
		Clients:  []string{name},
		Copies:   2,
	}})
}

// StoreMover adds the storages "from", "to" and "spare", and a client with a backup on the first.
func (env *Env) StoreMover() {
	for _, id := range []string{"from", "to", "spare"} {
		env.Join(id, fsm.RoleStorage)
	}

	env.Join("reader", fsm.RoleBackupManager)

	repository := fsm.NewRepository{ID: "r-mover", Password: []byte("sealed")}
	env.MustApply("user:root", &command.CreateClient{ID: "mover", Name: "mover", Repository: repository})
	env.AssignMover("from")
	env.BackUpMover("from")
}

// BackUpMover makes a backup of the client of [Env.StoreMover] on a storage.
func (env *Env) BackUpMover(storage string) {
	id := fmt.Sprint("moved-", env.View().Index)
	env.MustApply("user:root", &command.CreateBackup{
		ID:     id,
		Client: "mover",
		Source: &fsm.Source{Paths: []string{"/x"}},
	})

	env.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "reader",
		Storages: []string{storage},
	})

	env.MustApply("node:reader", &command.FinishBackup{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id},
	})

	env.ReportUsage(storage, fsm.UsageReport{Blobs: 3, Bytes: 30})
}

// AssignMover assigns that client to storages.
func (env *Env) AssignMover(storages ...string) {
	cmd := &command.PutAssignment{Client: "mover", Storages: storages}
	if a, ok := env.View().Assignments.Get("mover"); ok {
		cmd.From = a.Index
	}
	env.MustApply("plan:assign", cmd)
}

// ReportUsage lets a storage report what it has of that client's repository.
func (env *Env) ReportUsage(storage string, r fsm.UsageReport) {
	r.Repository = "r-mover"
	env.MustApply("node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{r}})
}

// AddCopy copies that client's repository to a further storage.
func (env *Env) AddCopy(from, to string, report fsm.CopyReport) {
	env.AssignMover(from, to)
	env.runCopy(from, to, false, report)
}

// Merge lets the primary storage of that client's repository fetch the newer backups of a copy.
func (env *Env) Merge(from, primary string) { env.runCopy(from, primary, true, fsm.CopyReport{}) }

func (env *Env) runCopy(from, to string, merge bool, report fsm.CopyReport) {
	id := fmt.Sprint("move-", env.View().Index)
	env.MustApply("plan:copy", &command.CreateJob{
		ID:         id,
		Kind:       fsm.CopyJob,
		Repository: "r-mover",
		Node:       to,
		Storage:    from,
		Merge:      merge,
	})

	env.MustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: to})
	env.MustApply("node:"+to, &command.FinishJob{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &report},
	})

	env.ReportUsage(to, fsm.UsageReport{Blobs: 3, Bytes: 30})
}

// Move moves that client's repository to another storage.
func (env *Env) Move(from, to string) {
	env.AddCopy(from, to, fsm.CopyReport{})

	r, _ := env.View().Repositories.Get("r-mover")
	env.MustApply("plan:assign", &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: to})
	env.AssignMover(to)
}

// CollectEvidence merges, reads and verifies that client's repository, if the gate waits for that. It finds no damage.
func (env *Env) CollectEvidence() {
	r, _ := env.View().Repositories.Get("r-mover")
	for _, q := range env.View().GateRequests(r) {
		old, isUnmerged := q.Unmerged()
		if isUnmerged && q.IsInOrder() {
			env.runCopy(old.Storage, r.Primary(), true, Compared(old))
		}
	}

	if slices.ContainsFunc(env.View().GateRequests(r), fsm.GateRequest.IsInOrder) {
		env.Scrub(r.Primary(), fsm.CopyReport{Blobs: 3})
		env.Check(fsm.Outcome{Status: fsm.Succeeded, ReadBack: true})
	}
}

// Compared returns the report of a primary that has found nothing to fetch from a copy.
func Compared(source fsm.Replica) fsm.CopyReport {
	return fsm.CopyReport{Comparison: fsm.Comparison{Source: source.Usage.Contents}}
}

// Scrub lets a storage read its copy of that client's repository.
func (env *Env) Scrub(storage string, report fsm.CopyReport) {
	job := command.CreateJob{Kind: fsm.ScrubJob, Node: storage, Full: true}
	env.runForGate(job, storage, fsm.Outcome{Status: fsm.Succeeded, Copy: &report})
}

// Check runs a check of that client's repository.
func (env *Env) Check(result fsm.Outcome) {
	env.runForGate(command.CreateJob{Kind: fsm.VerifyJob, IsCheck: true}, "reader", result)
}

func (env *Env) runForGate(job command.CreateJob, node string, result fsm.Outcome) {
	job.ID, job.Repository = fmt.Sprint("gate-", env.View().Index), "r-mover"
	env.MustApply("plan:gate", &job)
	env.MustApply("plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: node})
	if assigned, _ := env.View().Jobs.Get(job.ID); result.ReadBack {
		result.Coverage = CoverageOf(env.View(), assigned)
	}

	env.MustApply("node:"+node, &command.FinishJob{ID: job.ID, Attempt: 1, Outcome: result})
}

// CoverageOf returns what today's program reports about the evidence of a job, which need not be a check.
func CoverageOf(v *fsm.View, j *fsm.Job) *fsm.Coverage {
	return fsm.ValueOf(dispatch.JobOrder(v, j).GateCheck).Coverage()
}

// Deletes ends the countdown on a storage, and reports whether the cluster lets it delete its copy.
func (env *Env) Deletes(storage string) bool {
	env.T.Helper()

	reclaim := env.View().UsageOf("r-mover", storage).Reclaim
	env.ReportUsage(storage, fsm.UsageReport{Blobs: 3, Countdown: fsm.ReclaimCountdown{Reclaim: reclaim, Due: true}})

	env.CollectEvidence()

	ordered := slices.ContainsFunc(dispatch.Reclaims(env.View(), storage), func(r fsm.Reclaim) bool { return r.Delete })
	_, err := env.Try("node:"+storage, &command.PurgeCopy{Repository: "r-mover", Reclaim: reclaim})
	if ordered != (err == nil) {
		env.T.Errorf("deletion ordered: %v, but its confirmation returns %v", ordered, err)
	}

	return ordered
}
