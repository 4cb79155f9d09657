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
	l := Populated(t)
	l.MustApply("user:root", &command.CreateClient{
		ID:         "c4",
		Name:       "far",
		Repository: fsm.NewRepository{ID: "r4", Password: []byte("sealed")},
	})

	l.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c4",
		Managers: []string{"b1"},
		Storages: []string{"s1", "s2"},
	})

	l.BackupOf("far")
	return l
}

// BackupOf makes a backup into r4.
func (l *Env) BackupOf(id string) {
	l.T.Helper()
	r, _ := l.View().Repositories.Get("r4")
	l.MustApply("user:op", &command.CreateBackup{ID: id, Client: "c4", Source: &fsm.Source{Paths: []string{"/x"}}})
	l.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "b1",
		Storages: r.Storages[:1],
	})

	l.MustApply("node:b1", &command.FinishBackup{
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
func (l *Env) ReportData(storage string, bytes int64, namespaces ...string) {
	l.T.Helper()
	cmd := &command.ReportUsage{}
	for _, namespace := range namespaces {
		cmd.Reports = append(cmd.Reports, fsm.UsageReport{Repository: namespace, Blobs: min(bytes, 5), Bytes: bytes})
	}

	l.MustApply("node:"+storage, cmd)
}

// Describe records the description of a repository whose client had two copies.
func (l *Env) Describe(id, name string) {
	l.T.Helper()
	l.MustApply("system:adopt", &command.DescribeRepository{ID: id, Description: fsm.RepositoryDescription{
		Name:     name,
		Password: []byte("sealed " + id),
		Clients:  []string{name},
		Copies:   2,
	}})
}

// StoreMover adds the storages "from", "to" and "spare", and a client with a backup on the first.
func (l *Env) StoreMover() {
	for _, id := range []string{"from", "to", "spare"} {
		l.Join(id, fsm.RoleStorage)
	}

	l.Join("reader", fsm.RoleBackupManager)

	repository := fsm.NewRepository{ID: "r-mover", Password: []byte("sealed")}
	l.MustApply("user:root", &command.CreateClient{ID: "mover", Name: "mover", Repository: repository})
	l.AssignMover("from")
	l.BackUpMover("from")
}

// BackUpMover makes a backup of the client of [Env.StoreMover] on a storage.
func (l *Env) BackUpMover(storage string) {
	id := fmt.Sprint("moved-", l.View().Index)
	l.MustApply("user:root", &command.CreateBackup{
		ID:     id,
		Client: "mover",
		Source: &fsm.Source{Paths: []string{"/x"}},
	})

	l.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "reader",
		Storages: []string{storage},
	})

	l.MustApply("node:reader", &command.FinishBackup{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id},
	})

	l.ReportUsage(storage, fsm.UsageReport{Blobs: 3, Bytes: 30})
}

// AssignMover assigns that client to storages.
func (l *Env) AssignMover(storages ...string) {
	cmd := &command.PutAssignment{Client: "mover", Storages: storages}
	if a, ok := l.View().Assignments.Get("mover"); ok {
		cmd.From = a.Index
	}
	l.MustApply("plan:assign", cmd)
}

// ReportUsage lets a storage report what it has of that client's repository.
func (l *Env) ReportUsage(storage string, r fsm.UsageReport) {
	r.Repository = "r-mover"
	l.MustApply("node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{r}})
}

// AddCopy copies that client's repository to a further storage.
func (l *Env) AddCopy(from, to string, report fsm.CopyReport) {
	l.AssignMover(from, to)

	id := fmt.Sprint("move-", l.View().Index)
	l.MustApply("plan:copy", &command.CreateJob{
		ID:         id,
		Kind:       fsm.CopyJob,
		Repository: "r-mover",
		Node:       to,
		Storage:    from,
	})

	l.MustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: to})
	l.MustApply("node:"+to, &command.FinishJob{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &report},
	})

	l.ReportUsage(to, fsm.UsageReport{Blobs: 3, Bytes: 30})
}

// Move moves that client's repository to another storage.
func (l *Env) Move(from, to string) {
	l.AddCopy(from, to, fsm.CopyReport{})

	r, _ := l.View().Repositories.Get("r-mover")
	l.MustApply("plan:assign", &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: to})
	l.AssignMover(to)
}

// Deletes ends the countdown on a storage, and reports whether the cluster lets it delete its copy.
func (l *Env) Deletes(storage string) bool {
	l.T.Helper()

	release := l.View().UsageOf("r-mover", storage).Release
	l.ReportUsage(storage, fsm.UsageReport{Blobs: 3, Countdown: fsm.ReleaseCountdown{Release: release, Due: true}})

	ordered := slices.ContainsFunc(dispatch.Releases(l.View(), storage), func(r fsm.Release) bool { return r.Delete })
	_, err := l.Try("node:"+storage, &command.PurgeCopy{Repository: "r-mover", Release: release})
	if ordered != (err == nil) {
		l.T.Errorf("deletion ordered: %v, but its confirmation returns %v", ordered, err)
	}

	return ordered
}
