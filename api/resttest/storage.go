package resttest

import (
	"fmt"
	"testing"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/command"
)

// ThreeManagers sets up a cluster of three managers with the given failure tolerance.
func (env *Env) ThreeManagers(tolerance int) {
	env.Mu.Lock()
	defer env.Mu.Unlock()
	env.ClusterStatus.Members = []backend.Member{
		{ID: "m1", Name: "manager-1", Voter: true},
		{ID: "m2", Name: "manager-2", Voter: true},
		{ID: "m3", Name: "manager-3", Voter: true},
	}

	env.ClusterStatus.FailureTolerance = tolerance
}

// TwoStorages gives c1 a second storage, storage-9, and finishes copies there with these results.
func TwoStorages(t *testing.T, env *Env, results ...fsm.Outcome) {
	t.Helper()
	two := 2
	env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	env.Must(t, "user:admin", &command.UpdateClient{ID: "cl1", Copies: &two})
	a, _ := env.Current().Assignments.Get("cl1")

	env.Must(t, "plan:assign", &command.PutAssignment{
		Client:   "cl1",
		From:     a.Index,
		Managers: a.Managers,
		Storages: []string{"n2", "s9"},
	})

	for i, out := range results {
		id := fmt.Sprint("copy", i)
		env.Must(t, "plan:copy", &command.CreateJob{
			ID:         id,
			Kind:       fsm.CopyJob,
			Repository: "r1",
			Node:       "s9",
			Storage:    "n2",
			Trim:       fsm.TrimBounded,
		})

		env.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "s9"})
		env.Must(t, "node:s9", &command.FinishJob{ID: id, Attempt: 1, Outcome: out})
	}
}

// ReportUsage lets a storage report what it has of the repository.
func ReportUsage(t *testing.T, env *Env, storage string, r fsm.UsageReport) {
	t.Helper()

	r.Repository, r.Blobs = "r1", 3
	env.Must(t, "node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{r}})
}

// LeaveOldCopy adds a full storage with an old copy whose move the cluster has no record of. The primary lacks
// nothing of it.
func LeaveOldCopy(t *testing.T, env *Env) {
	t.Helper()

	env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	env.Must(t, "node:s9", &command.ReportNode{
		ID:          "s9",
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: 100, Free: 4},
	})

	ReportUsage(t, env, "s9", fsm.UsageReport{Bytes: 62e6})
	ReportUsage(t, env, "n2", fsm.UsageReport{Bytes: 62e6})

	id := fmt.Sprint("merge-", env.Current().Index)
	env.Must(t, "plan:copy", &command.CreateJob{
		ID:         id,
		Kind:       fsm.CopyJob,
		Repository: "r1",
		Node:       "n2",
		Storage:    "s9",
		Merge:      true,
	})
	env.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "n2"})

	nothingNew := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{}}
	env.Must(t, "node:n2", &command.FinishJob{ID: id, Attempt: 1, Outcome: nothingNew})
}

// FindRepository lets storage-9 report a repository. Without a name, it has no description.
func (env *Env) FindRepository(t *testing.T, id, name string) {
	t.Helper()
	if !env.Current().Nodes.Has("s9") {
		env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	}

	env.FindRepositoryOn(t, "s9", id, name)
}

// FindRepositoryOn is like [Env.FindRepository] for another storage.
func (env *Env) FindRepositoryOn(t *testing.T, storage, id, name string) {
	t.Helper()
	read := &command.DescribeRepository{ID: id, Obstacle: fsm.UndescribedRepository}
	if name != "" {
		read.Obstacle = ""
		read.Description = fsm.RepositoryDescription{Name: name, Password: []byte("sealed"), Clients: []string{name}}
	}

	report := fsm.UsageReport{Repository: id, Blobs: 9, Bytes: 3 << 30}
	env.Must(t, "node:"+storage, &command.ReportUsage{Reports: []fsm.UsageReport{report}})
	env.Must(t, "system:adopt", read)
}
