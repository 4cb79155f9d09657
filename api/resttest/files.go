package resttest

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
)

// pageOfFiles returns a page of a sorted directory.
func pageOfFiles(page backend.FilePage, all []backend.File) backend.FileListing {
	first, _ := slices.BinarySearchFunc(all, page.From, func(f backend.File, name string) int {
		return strings.Compare(f.Name, name)
	})

	listing := backend.FileListing{Files: all[first:]}
	if len(listing.Files) > page.Limit {
		listing.Files, listing.Next = listing.Files[:page.Limit], listing.Files[page.Limit].Name
	}
	if page.Count {
		listing.Total = len(all)
	}

	return listing
}

// NumberedFiles returns a directory with more entries than the API reads at once.
func NumberedFiles() []backend.File {
	all := make([]backend.File, 20_003)
	for i := range all {
		all[i].Name = fmt.Sprintf("%05d", i)
	}

	return all
}

// FakeFiles is a mock of the stored backups.
type FakeFiles struct{}

// List returns a page of a fixed directory.
func (FakeFiles) List(
	_ context.Context,
	s backend.Stored,
	path string,
	page backend.FilePage,
) (backend.FileListing, error) {
	if path == "/numbered" {
		return pageOfFiles(page, NumberedFiles()), nil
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

// Snapshots returns fixed snapshots.
func (FakeFiles) Snapshots(_ context.Context, s backend.Stored) ([]backend.Snapshot, error) {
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

// Open returns a file with fixed content.
func (FakeFiles) Open(_ context.Context, _ backend.Stored, path string) (io.ReadSeekCloser, backend.File, error) {
	if path != "/a.txt" {
		return nil, backend.File{}, fsm.Errorf(fsm.NotFound, "the backup has no %s", path)
	}
	return textFile{strings.NewReader("hello")}, backend.File{Name: "a.txt", Size: 5}, nil
}

// textFile is an open file with a text as its content.
type textFile struct{ *strings.Reader }

func (textFile) Close() error { return nil }

// Walk visits a small tree. A file below /broken ends too early, and one below /endless never
// ends.
func (FakeFiles) Walk(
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

// Compare visits fixed changes.
func (FakeFiles) Compare(_ context.Context, _, _ backend.Stored, _ string, visit func(backend.FileChange)) error {
	for i, change := range []string{"new", "changed", "deleted"} {
		file := backend.File{Name: change + ".txt", Path: "/" + change + ".txt", Type: "file"}
		file.Size = int64(5 + i)
		visit(backend.FileChange{File: file, Change: change, Files: 1})
	}

	return nil
}

// FindEncrypted visits one fixed file.
func (FakeFiles) FindEncrypted(_ context.Context, _, _ backend.Stored, _ string, visit func(backend.FileChange)) error {
	file := backend.File{Name: "offer.pdf", Path: "/offer.pdf", Type: "file"}
	visit(backend.FileChange{
		File:      file,
		Change:    "encrypted",
		Files:     1,
		Successor: "/offer.pdf.locked",
	})

	return nil
}

// Find returns fixed findings.
func (FakeFiles) Find(_ context.Context, q backend.FileQuery) (backend.FileFindings, error) {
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

// History returns fixed versions of a path.
func (FakeFiles) History(_ context.Context, in []backend.Stored, path string) ([]backend.FileVersion, error) {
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

// Origins says that each backup is of /srv.
func (FakeFiles) Origins(_ context.Context, _ backend.Stored, at string) ([]string, error) {
	return []string{"/srv" + strings.TrimSuffix(at, "/")}, nil
}

// Layout describes one disk.
func (FakeFiles) Layout(context.Context, backend.Stored) ([]backend.LayoutSection, error) {
	return []backend.LayoutSection{{Command: "sfdisk --dump /dev/sda", Output: "label: gpt\n"}}, nil
}
