package health_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/api/taskapi"
	"bcm/fsm"
	"bcm/fsm/command"
)

// step changes the grid of a test.
type step func(t *testing.T, env *resttest.Env)

func applies(by string, cmd fsm.Command) step {
	return func(t *testing.T, env *resttest.Env) { env.Must(t, by, cmd) }
}

func restoresState(t *testing.T, env *resttest.Env) {
	env.Must(t, "user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
}

func waits(d time.Duration) step { return func(_ *testing.T, env *resttest.Env) { env.Tick(d) } }

func marks(node string, to fsm.NodeStatus, reason string) step {
	return applies("plan:fail", &command.MarkNode{
		ID:     node,
		From:   fsm.Online,
		To:     to,
		Reason: reason,
	})
}

// backsUp makes a backup of the task files.
func backsUp(id string, files int64, proved bool) step {
	return func(t *testing.T, env *resttest.Env) {
		env.StartBackup(t, id, "t1")
		env.Must(t, "node:n1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: fsm.Outcome{
			Status:   fsm.Succeeded,
			Snapshot: "snap-" + id,
			Stats:    fsm.Stats{Files: files},
			Proved:   proved,
		}})
	}
}

// sample stands for a verification that reads only some files.
const sample fsm.JobKind = "sample"

// reads runs a job for a backup, or for the whole repository if backup is "". It fails with an error
// unless that is empty.
func reads(kind fsm.JobKind, backup, failure string, damaged ...string) step {
	return func(t *testing.T, env *resttest.Env) {
		job := &command.CreateJob{ID: fmt.Sprint("job", env.Current().Index), Kind: kind, Backup: backup}
		if backup == "" {
			job.Repository = "r1"
		}
		if kind == fsm.VerifyJob {
			job.Percent = 100
		}
		if kind == sample {
			job.Kind, job.Percent = fsm.VerifyJob, 10
		}
		if kind == fsm.RestoreJob {
			job.Node, job.Restore.Target = "n1", "/srv/restored"
		}

		out := fsm.Outcome{Status: fsm.Succeeded, Error: failure, DamagedSnapshots: damaged}
		if failure != "" {
			out.Status = fsm.Failed
		}

		env.Must(t, "user:admin", job)
		env.Must(t, "plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: "n1"})
		env.Must(t, "node:n1", &command.FinishJob{ID: job.ID, Attempt: 1, Outcome: out})
		scrubs(t, env, "scrub-"+job.ID)
	}
}

// scrubs lets the primary storage find nothing wrong with its blobs, which ends a suspicion of it.
func scrubs(t *testing.T, env *resttest.Env, id string) {
	env.Must(t, "plan:scrub", &command.CreateJob{
		ID:         id,
		Kind:       fsm.ScrubJob,
		Repository: "r1",
		Node:       "n2",
	})

	out := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 9}}
	env.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "n2"})
	env.Must(t, "node:n2", &command.FinishJob{ID: id, Attempt: 1, Outcome: out})
}

func copiesTo(results ...fsm.Outcome) step {
	return func(t *testing.T, env *resttest.Env) { resttest.TwoStorages(t, env, results...) }
}

func loses(storage string, blobs int64) step {
	reports := []fsm.UsageReport{{Repository: "r1", Blobs: 9, Lost: blobs}}
	return applies("node:"+storage, &command.ReportUsage{Reports: reports})
}

// findsKey lets a verification report a problem with the key on the storage n2.
func findsKey(problem fsm.KeyProblem) step {
	return func(t *testing.T, env *resttest.Env) {
		env.Must(t, "user:admin", &command.CreateJob{ID: "key", Kind: fsm.VerifyJob, Repository: "r1"})
		env.Must(t, "plan:place", &command.AssignJob{ID: "key", From: fsm.Queued, Node: "n1"})
		env.Must(t, "node:n1", &command.ReportKey{Run: "key", Storage: "n2", Problem: problem})
	}
}

// newProvedEnv returns a populated env in which c1 has the proved backup b3.
func newProvedEnv(t *testing.T) *resttest.Env {
	t.Helper()
	env := resttest.Populated(t)
	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})
	backsUp("b3", 20, true)(t, env)

	return env
}

// Each piece of evidence is taken away, and comes back. The metrics and the daily report agree.
func TestProtectionNeedsEvidence(t *testing.T) {
	const damaged = "repository damaged: pack p1 is missing"
	const restore, verify = fsm.RestoreJob, fsm.VerifyJob
	copied := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 9}}
	refused := fsm.Outcome{Status: fsm.Failed, Error: "no room"}
	maintenance := applies("user:admin", &command.UpdateNode{ID: "n2", Mode: new(fsm.Maintenance)})
	untried := func(id string) step { return func(_ *testing.T, env *resttest.Env) { env.Untried = id } }
	pause := func(d time.Duration) step {
		return func(t *testing.T, env *resttest.Env) {
			env.Want(t, 200, "PATCH", "/v1/schedules/nightly",
				fmt.Sprintf(`{"paused":true,"paused_until":%q}`, env.Clock().Add(d).Format(time.RFC3339)))
		}
	}

	secondTask := applies("user:admin", &command.CreateTask{
		ID:       "t2",
		Name:     "more",
		Client:   "c1",
		Source:   fsm.Source{Paths: []string{"/more"}},
		Schedule: "nightly",
	})
	disable := applies("user:admin", &command.UpdateTask{ID: "t1", Enabled: new(false)})
	const days2 = 48 * time.Hour

	for want, cases := range map[string]map[string][]step{
		"protected 1": {
			"all evidence":                   nil,
			"an unproved after a proved one": {backsUp("b4", 20, false)},
			"proved by a verification":       {waits(days2), backsUp("b4", 20, false), reads(verify, "b4", "")},
			"accepted": {
				backsUp("b4", 0, true), applies("user:admin", &command.AcceptBackup{ID: "b4"}),
			},
			"a running storage in maintenance": {maintenance},
			"a short pause":                    {pause(time.Hour)},
			"a restore without room":           {reads(restore, "b3", "target: no space left")},
			"restored at the second attempt":   {reads(restore, "b3", damaged), reads(restore, "b3", "")},
			"verified after a failed restore":  {reads(restore, "b3", damaged), reads(verify, "", "")},
			"lost blobs came back":             {loses("n2", 2), loses("n2", 0)},
			"a copy is on its way":             {copiesTo(copied), backsUp("b4", 20, true)},
			"the damaged backup was deleted": {
				reads(verify, "", damaged, "snap-1"),
				applies("user:admin", &command.DeleteBackup{ID: "b1", Job: "forget"}),
			},
		},
		"protected 2": {"two copies": {copiesTo(copied)}},
		"at_risk 1 proof": {
			"only old proofs":        {waits(days2), backsUp("b4", 20, false)},
			"the state was restored": {waits(time.Minute), restoresState},
		},
		"at_risk 1 accepted":        {"suspicious": {backsUp("b4", 0, true)}},
		"at_risk 1 accepted recent": {"suspicious for days": {waits(days2), backsUp("b4", 0, true)}},
		"overdue 1 accepted recent": {"suspicious and old": {backsUp("b4", 0, true), waits(days2)}},
		"at_risk 0 backup":          {"dated in the future": {waits(-time.Hour)}},
		"at_risk 1 backup":          {"a second task without a backup": {secondTask}},
		"at_risk 1 leader": {
			"no leader": {func(_ *testing.T, env *resttest.Env) { env.ClusterStatus.Leader = "" }},
		},
		"at_risk 1 intact": {
			"a sample after a failed restore": {reads(restore, "b3", damaged), reads(sample, "", "")},
			"an older backup is damaged":      {reads(verify, "", damaged, "snap-1")},
			"the repository can't be opened":  {reads(verify, "", "wrong repository password")},
			"a later sample has missed it":    {reads(verify, "", damaged, "snap-1"), reads(sample, "", "")},
			"a later verification had no result": {
				reads(verify, "", damaged, "snap-1"), reads(verify, "", "storage unavailable"),
			},
		},
		"at_risk 1 intact proof": {
			"a restore has failed": {reads(restore, "b3", damaged)},
		},
		"at_risk 0 reachable_copy intact":       {"two keys": {findsKey(fsm.KeyForeign)}},
		"at_risk 0 reachable_copy intact proof": {"lost blobs": {loses("n2", 2)}},
		"at_risk 1 intact all_copies":           {"lost blobs in one of two": {copiesTo(copied), loses("n2", 2)}},
		"at_risk 0 reachable_copy": {
			"nobody has tried the storage": {untried("n2")},
			"only an older backup is left": {copiesTo(copied), backsUp("b4", 20, true), marks("n2", fsm.Offline, "")},
		},
		"at_risk 1 all_copies": {
			"a copy is refused":        {copiesTo(refused)},
			"nobody has tried a copy":  {copiesTo(copied), untried("s9")},
			"a copy has a closed port": {copiesTo(copied), marks("s9", fsm.Degraded, fsm.UnreachableReason)},
		},
		"unprotected 0 reachable_copy": {
			"offline":             {marks("n2", fsm.Offline, "")},
			"shut down":           {marks("n2", fsm.Left, "")},
			"a closed port":       {marks("n2", fsm.Degraded, fsm.UnreachableReason)},
			"dead in maintenance": {maintenance, marks("n2", fsm.Offline, "")},
		},
		"unprotected 0 backup":   {"all are damaged": {reads(verify, "", damaged, "snap-1", "snap-b3")}},
		"unscheduled 1 schedule": {"disabled": {disable}, "a long pause": {pause(300 * 24 * time.Hour)}},
		"overdue 1 recent schedule": {
			"disabled for days": {disable, waits(days2)},
			"paused for days":   {pause(300 * 24 * time.Hour), waits(days2)},
		},
	} {
		for name, steps := range cases {
			t.Run(name, func(t *testing.T) {
				env := newProvedEnv(t)
				for _, do := range steps {
					env.Tick(time.Second)
					do(t, env)
				}
				expectProtection(t, env, want)
			})
		}
	}
}

func TestEmptyRepositoryIsDamagedOnlyIfItHadBackups(t *testing.T) {
	env := newProvedEnv(t)
	reads(fsm.VerifyJob, "", "no repository in the namespace: r1")(t, env)

	for _, hasBackups := range []bool{true, false} {
		if !hasBackups {
			for b := range env.Current().BackupsIn("r1") {
				env.Want(t, 204, "DELETE", "/v1/backups/"+b.ID, "")
			}
		}

		alerts := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
		if strings.Contains(alerts, "backup_unreadable") != hasBackups {
			t.Errorf("with backups: %v; got %s", hasBackups, alerts)
		}
	}

	env.Tick(time.Minute)
	backsUp("b4", 20, true)(t, env)
	if alerts := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); strings.Contains(alerts, "backup_unreadable") {
		t.Errorf("after a later backup: got %s, want no damage", alerts)
	}
}

// expectProtection compares the status of the only client, its copies and the missing evidence.
func expectProtection(t *testing.T, env *resttest.Env, want string) {
	t.Helper()
	var list taskapi.ProtectionList
	if err := json.Unmarshal(env.Ask(t, "GET", "/v1/protection", "").Body.Bytes(), &list); err != nil {
		t.Fatal(err)
	}

	p := list.Items[0]
	got := []string{p.Status, fmt.Sprint(p.Copies)}
	for _, gap := range p.Missing {
		got = append(got, string(gap.Code))
	}

	green := p.Status == "protected"
	if strings.Join(got, " ") != want || green != (p.Reason == "") {
		t.Errorf("%q, want %q: %+v", got, want, p.Missing)
	}

	metrics := env.Ask(t, "GET", "/metrics", "").Body.String()
	if strings.Contains(metrics, `bcm_client_protected{client="c1"} 1`) != green {
		t.Errorf("the metrics disagree with %s", p.Status)
	}

	report, err := taskapi.Protection(env.API, env.Current())
	if err != nil || slices.Contains(report.Problems, "c1: "+p.Reason) == green {
		t.Errorf("the report has %q: %v", report.Problems, err)
	}
}

// The only storage is removed, and an empty one takes its place.
func TestProtectionAfterLossOfOnlyStorage(t *testing.T) {
	env := newProvedEnv(t)
	env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	env.Must(t, "node:s9", &command.ReportNode{ID: "s9", Understands: fsm.Version})
	expect := func() {
		t.Helper()
		if got, _ := protected(t, env, ""); !strings.HasPrefix(got[0], "c1 unprotected") {
			t.Error(got)
		}
	}

	env.Must(t, "user:admin", &command.RemoveNode{ID: "n2", Force: true})
	expect()

	move := &command.PutAssignment{Client: "cl1", Managers: []string{"n1"}, Storages: []string{"s9"}}
	if a, ok := env.Current().Assignments.Get("cl1"); ok {
		move.From = a.Index
	}

	env.Must(t, "plan:assign", move)
	expect()
}

func evidenceScenes() []scene {
	all := func(steps ...step) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) {
			for _, do := range steps {
				do(t, env)
			}
		}
	}

	maintenance := applies("user:admin", &command.UpdateNode{ID: "n2", Mode: new(fsm.Maintenance)})
	disable := applies("user:admin", &command.UpdateTask{ID: "t1", Enabled: new(false)})
	manager := func(id, site string) step {
		return func(t *testing.T, env *resttest.Env) {
			env.Admit(t, id, "manager-"+id[1:], fsm.RoleManager)
			env.Must(t, "user:admin", &command.UpdateNode{ID: id, Site: &site})
		}
	}

	return []scene{
		{"the port of a storage is closed", []string{"storage_unreachable"}, marks("n2", fsm.Degraded,
			"no other node reaches it at 10.0.0.2:7446; backup-1 says: connection refused")},
		{"a restore meets damaged data", []string{"backup_unreadable"},
			reads(fsm.RestoreJob, "b1", "repository damaged: 1 of 20 were not restored")},
		{"a key file is missing", []string{"repository_key"}, findsKey(fsm.KeyMissing)},
		{"a key file is bypassed", []string{"repository_key"}, findsKey(fsm.KeyBypassed)},
		{"a repository has two keys", []string{"repository_key"}, findsKey(fsm.KeyForeign)},
		{"maintenance is forgotten", []string{"node_in_maintenance"}, all(maintenance, waits(25*time.Hour))},
		{"the only storage is down for maintenance", []string{"node_in_maintenance"},
			all(maintenance, marks("n2", fsm.Offline, ""))},
		{"a task stays disabled", []string{"task_stopped"}, all(disable, waits(48*time.Hour))},
		{"a schedule is paused for months", []string{"task_stopped"}, func(t *testing.T, env *resttest.Env) {
			env.Want(t, 200, "PATCH", "/v1/schedules/nightly", `{"paused":true,"paused_until":"2026-12-01T00:00:00Z"}`)
		}},
		{"two of three managers share a site", []string{"managers_at_one_site"}, all(manager("m2", "north"),
			manager("m3", "south"), applies("user:admin", &command.UpdateNode{ID: "m1", Site: new("north")}))},
	}
}

func TestCancelledBackupEndsNoAlert(t *testing.T) {
	env := newProvedEnv(t)
	for i, end := range []fsm.Status{fsm.Failed, fsm.Cancelled} {
		id := fmt.Sprint("later-", i)
		env.StartBackup(t, id, "t1")
		env.Must(t, "node:n1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: end}})

		if alerts := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(alerts, "backup_failed") {
			t.Errorf("after a backup that has %s: got %s, want the alert backup_failed", end, alerts)
		}
	}
}
