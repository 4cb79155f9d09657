package api

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// fakeFiles is a mock of the stored backups.
type fakeFiles struct{}

func (fakeFiles) List(
	_ context.Context,
	s backend.Stored,
	path string,
	page backend.FilePage,
) (backend.FileListing, error) {
	if path == "/numbered" {
		return pageOfFiles(page, numberedFiles()), nil
	}
	if path != "/" {
		return backend.FileListing{}, fsm.Errorf(fsm.NotFound, "the backup has no %s", path)
	}
	if s.Repository.Password != "open sesame" || s.Snapshot != "snap-1" {
		return backend.FileListing{}, fsm.Errorf(fsm.Internal, "the API opened the wrong repository")
	}

	at := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC)
	return pageOfFiles(page, []backend.File{
		{
			Name:       "a.txt",
			Path:       "/a.txt",
			Type:       "file",
			Size:       5,
			Mode:       "0644",
			ModifiedAt: at,
			Owner:      "0:0",
		},
		{
			Name:       "d",
			Path:       "/d",
			Type:       "directory",
			Mode:       "0755",
			ModifiedAt: at,
		},
	}), nil
}

func (fakeFiles) Snapshots(_ context.Context, s backend.Stored) ([]backend.Snapshot, error) {
	at := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC)
	all := []backend.Snapshot{
		{
			ID:        "snap-1",
			Client:    "c1",
			Task:      "files",
			Backup:    "b1",
			StartedAt: at,
			EndedAt:   at,
			Files:     20,
			Bytes:     2000,
		},
		{
			ID:        "snap-0",
			Client:    "c1",
			Task:      "files",
			Backup:    "b0",
			StartedAt: at,
			EndedAt:   at,
			Files:     2,
			Bytes:     200,
		},
	}
	if !s.Repository.AsOf.IsZero() {
		return all[:1], nil
	}

	return all, nil
}

func (fakeFiles) Open(_ context.Context, _ backend.Stored, path string) (io.ReadSeekCloser, backend.File, error) {
	if path != "/a.txt" {
		return nil, backend.File{}, fsm.Errorf(fsm.NotFound, "the backup has no %s", path)
	}
	return text5{strings.NewReader("hello")}, backend.File{Name: "a.txt", Size: 5}, nil
}

// text5 is an open file with a text as its content.
type text5 struct{ *strings.Reader }

func (text5) Close() error { return nil }

// Walk visits a small tree. A file below /broken ends too early, and one below /endless never
// ends.
func (fakeFiles) Walk(
	ctx context.Context,
	_ backend.Stored,
	at string,
	visit func(string, backend.File, func() (io.ReadCloser, error)) error,
) error {
	when := time.Date(2026, 2, 1, 0, 0, 0, 123, time.UTC)
	dir := backend.File{
		Path:       at,
		Type:       "directory",
		Mode:       "1755",
		ModifiedAt: when,
		Owner:      "7:8",
	}

	file := backend.File{
		Path:       at + "/a.txt",
		Type:       "file",
		Size:       5,
		Mode:       "0640",
		ModifiedAt: when,
		Owner:      "7:8",
	}

	link := backend.File{
		Path:       at + "/l",
		Type:       "symlink",
		Mode:       "0777",
		ModifiedAt: when,
		Owner:      "7:8",
		Target:     "../a.txt",
	}

	content := io.Reader(strings.NewReader("hello"))
	switch at {
	case "/broken":
		content = strings.NewReader("hel")
	case "/endless":
		file.Size, content = 1<<40, endless{ctx}
	case "/nothing":
		return fsm.Errorf(fsm.NotFound, "the backup has no %s", at)
	}

	open := func() (io.ReadCloser, error) { return io.NopCloser(content), nil }
	if err := visit("", dir, open); err != nil {
		return err
	}
	if err := visit("a.txt", file, open); err != nil {
		return err
	}

	return visit("l", link, open)
}

// endless is a file without an end. Reading fails when the context is cancelled.
type endless struct{ ctx context.Context }

func (e endless) Read(p []byte) (int, error) { return len(p), e.ctx.Err() }

func (fakeFiles) Find(_ context.Context, q backend.FileQuery) (backend.FileFindings, error) {
	at := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC)
	out := backend.FileFindings{Searched: len(q.Backups)}
	for _, s := range q.Backups {
		for _, name := range []string{"a.txt", "b.txt", "c.txt"} {
			if strings.Contains(name, q.Name) {
				out.Found = append(out.Found, backend.FoundFile{
					File: backend.File{
						Name:       name,
						Path:       "/" + name,
						Type:       "file",
						Size:       5,
						Mode:       "0644",
						ModifiedAt: at,
						Owner:      "0:0",
					},
					Backup: s.Backup,
				})
			}
		}
	}

	out.Partial = q.Name == "partial"
	return out, nil
}

func (fakeFiles) History(_ context.Context, in []backend.Stored, path string) ([]backend.FileVersion, error) {
	if path != "/a.txt" {
		return nil, nil
	}

	at := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC)
	v := backend.FileVersion{
		File: backend.File{
			Name:       "a.txt",
			Path:       path,
			Type:       "file",
			Size:       5,
			Mode:       "0644",
			ModifiedAt: at,
		},
		Object: "content",
	}

	for _, s := range in {
		v.Backups = append(v.Backups, s.Backup)
	}

	return []backend.FileVersion{v}, nil
}

// newPopulatedEnv returns a test environment with objects of every kind, under fixed ids.
func newPopulatedEnv(t testing.TB) *testEnv {
	t.Helper()
	w := newTestEnv(t)
	w.Admit(t, "n1", "backup-1", fsm.RoleBackupManager)
	w.Admit(t, "n2", "storage-1", fsm.RoleStorage)

	w.Must(
		t,
		"system:test",
		&command.CreateUser{
			ID:       "u-ada",
			Name:     "ada",
			FullName: "Ada Lovelace",
			Email:    "ada@example.org",
			Groups:   []string{fsm.Operators},
			Password: adminHash(),
		},
		&command.CreateUser{
			ID:       "u-bob",
			Name:     "bob",
			Groups:   []string{fsm.Auditors},
			Disabled: true,
			Password: adminHash(),
		},
		&command.CreateClient{
			ID:      "cl1",
			Name:    "c1",
			Address: "c1.example.org",
			Repository: fsm.NewRepository{
				ID:       "r1",
				Password: pki.Seal(w.key, "repository/r1", []byte("open sesame")),
			},
		},
	)

	w.Must(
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

	w.Must(t, "plan:assign", &command.PutAssignment{
		Client:   "cl1",
		Managers: []string{"n1"},
		Storages: []string{"n2"},
	})

	w.backup(t, "b1", "t1")
	w.Must(t, "node:n1", &command.FinishBackup{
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

	w.backup(t, "b2", "t1")
	w.SetProgress([]fsm.Progress{{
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

	return w
}

// backup creates a backup of the task that the node n1 has started.
func (w *testEnv) backup(t testing.TB, id, task string) {
	t.Helper()
	w.Must(t, "user:admin", &command.CreateBackup{ID: id, Task: task})
	w.Must(t, "plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "n1",
		Storages: []string{"n2"},
	})

	w.Must(t, "node:n1", &command.StartBackup{ID: id, Attempt: 1})
}

// job creates a job for the backup b1 that the node n1 has started.
func (w *testEnv) job(t testing.TB, id string, cmd *command.CreateJob) {
	t.Helper()
	cmd.ID, cmd.Backup = id, "b1"
	w.Must(t, "user:admin", cmd)
	w.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "n1"})
	w.Must(t, "node:n1", &command.StartJob{ID: id, Attempt: 1})
}
