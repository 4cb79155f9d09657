package resttest

import (
	"context"
	"testing"

	"bcm/api/notify"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// Populated returns a test environment with objects of every kind, under fixed ids.
func Populated(t testing.TB) *Env {
	t.Helper()
	return populate(t, New(t))
}

// Migrated returns a populated environment that began in an older format, and is now in today's. write adds the data
// of that time by commands, because the API serves no old format.
func Migrated(t testing.TB, format int, write func(old *Env)) *Env {
	t.Helper()
	env := populate(t, newAtFormat(t, format))
	write(env)
	env.Must(t, "plan:members", &command.RaiseVersion{To: fsm.Version})

	return env
}

func populate(t testing.TB, env *Env) *Env {
	t.Helper()
	env.Admit(t, "n1", "backup-1", fsm.RoleBackupManager)
	env.Admit(t, "n2", "storage-1", fsm.RoleStorage)

	env.Must(
		t,
		"system:test",
		&command.CreateUser{
			ID:       "u-ada",
			Name:     "ada",
			FullName: "Ada Lovelace",
			Email:    "ada@example.org",
			Groups:   []string{fsm.Operators},
			Password: AdminHash(),
		},
		&command.CreateUser{
			ID:       "u-bob",
			Name:     "bob",
			Groups:   []string{fsm.Auditors},
			Disabled: true,
			Password: AdminHash(),
		},
		&command.CreateClient{
			ID:      "cl1",
			Name:    "c1",
			Address: "c1.example.org",
			Repository: fsm.NewRepository{
				ID:       "r1",
				Password: pki.Seal(env.Key, "repository/r1", []byte("open sesame")),
			},
		},
	)

	env.Must(
		t,
		"user:admin",
		&command.CreateGroup{
			ID:          "g1",
			Name:        "Helpdesk",
			Description: "Find and restore",
			Rank:        30,
			Rights:      []fsm.Right{fsm.BackupsRead, fsm.BackupsRestore},
		},
		&command.CreateSchedule{
			ID:   "s1",
			Name: "nightly",
			Cron: "30 2 * * *",
			Zone: "Europe/Berlin",
		},
		&command.CreateTask{
			ID:        "t1",
			Name:      "files",
			Client:    "c1",
			Source:    fsm.Source{Paths: []string{"/srv/data"}, Exclude: []string{"*.tmp"}},
			Retention: fsm.Retention{Daily: 7},
			Schedule:  "nightly",
		},
	)

	env.Must(t, "plan:assign", &command.PutAssignment{
		Client:   "cl1",
		Managers: []string{"n1"},
		Storages: []string{"n2"},
	})

	env.StartBackup(t, "b1", "t1")
	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      "b1",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Succeeded,
			Snapshot: "snap-1",
			Stats: fsm.Stats{
				Files:    20,
				Bytes:    2000,
				NewFiles: 20,
				NewBytes: 1500,
			},
		},
	})

	env.StartBackup(t, "b2", "t1")
	env.SetProgress([]fsm.Progress{{
		Run:        "b2",
		Node:       "n1",
		Attempt:    1,
		Phase:      "upload",
		Files:      10,
		Bytes:      1000,
		TotalFiles: 20,
		TotalBytes: 2000,
		Rate:       80,
		ETA:        12,
	}})

	return env
}

// Golden returns a populated env with the other objects that the golden requests need.
func Golden(t testing.TB) *Env {
	env := Populated(t)
	env.Folders = func(context.Context, string, string) (fsm.FolderListing, error) {
		return fsm.FolderListing{
			Self:  fsm.FolderEntry{Type: "directory"},
			Total: 1,
			Entries: []fsm.FolderEntry{{
				Name:     "www",
				Type:     "file",
				Size:     5,
				Modified: table.At(env.Clock()),
			}},
		}, nil
	}

	env.API.Notify = func(context.Context, notify.Target, notify.Message) error { return nil }
	env.Admit(t, "n3", "storage-2", fsm.RoleStorage)
	env.Must(t, "system:test", &command.CreateToken{
		ID:   "api-ada",
		Kind: fsm.APIToken,
		Hash: pki.HashSecret("ada's"),
		User: "u-ada",
		Name: "scripts",
	})

	env.AddServer(t, "v1", "sesam-1")
	env.SetServers(t, FakeServers{})
	env.AddServer(t, "v3", "sesam-3")
	env.InstallPair(t, "v1", "pair-1")
	env.AddHost(t, "v3")

	env.StartJob(t, "j1", &command.CreateJob{
		Kind:    fsm.RestoreJob,
		Node:    "backup-1",
		Restore: fsm.Restore{Path: "/", Target: "/srv/restore"},
	})

	env.StartJob(t, "j3", &command.CreateJob{Kind: fsm.DrillJob})
	env.Must(t, "system:test", &command.CreateUser{
		ID:       "u-root",
		Name:     "root",
		Groups:   []string{fsm.Superusers},
		Password: AdminHash(),
	})

	required := true
	env.Must(t, "user:admin", &command.ChangeSettings{Approval: &required})

	for _, id := range []string{"a1", "a2"} {
		ask, err := machine.NewApproval(id, &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Daily: 3}})
		if err != nil {
			t.Fatal(err)
		}
		env.Must(t, "user:ada", ask)
	}

	env.StartJob(t, "j2", &command.CreateJob{Kind: fsm.VerifyJob, Percent: 10})
	env.Must(
		t,
		"user:admin",
		&command.CreateBackup{ID: "b3", Client: "c1", Source: &fsm.Source{Paths: []string{"/etc"}}},
		&command.CancelBackup{ID: "b3"},
	)

	return env
}

// AddToBin makes a backup of 1 MiB without a task, and deletes it.
func (env *Env) AddToBin(t testing.TB, id string) {
	stats := fsm.Stats{Files: 1, Bytes: 1 << 20, NewBytes: 1 << 20}
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: stats}

	env.Must(t, "user:admin", &command.CreateBackup{ID: id, Client: "c1", Source: &fsm.Source{Paths: []string{"/old"}}})
	env.Must(t, "plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "n1",
		Storages: []string{"n2"},
	})

	env.Must(t, "node:n1",
		&command.StartBackup{ID: id, Attempt: 1}, &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	env.Must(t, "plan:retain", &command.DeleteBackup{ID: id})
}
