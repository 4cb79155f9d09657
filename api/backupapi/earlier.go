package backupapi

import (
	"context"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/internal/advice"
)

// lookBackTimeout limits a search in other backups that only adds to an answer.
const lookBackTimeout = 5 * time.Second

// nameLastBackup adds to the error about a missing path which backup of the client has it last. It returns other
// errors as they are.
func nameLastBackup(c *rest.Call, s backend.Stored, path string, err error) error {
	b, ok := c.View.Backups.Get(s.Backup)
	if !ok || fsm.CodeOf(err) != fsm.NotFound {
		return err
	}

	others := backupsOfClient(c, b, "")
	in, openErr := openBackups(c, others)
	if openErr != nil || len(in) < 2 {
		return err
	}

	ctx, cancel := context.WithTimeout(c.Context(), lookBackTimeout)
	defer cancel()

	versions, _ := c.Files.History(ctx, in, path) // without them, the error says enough
	hasPath := func(b *fsm.Backup) bool {
		isIn := func(v backend.FileVersion) bool { return slices.Contains(v.Backups, b.ID) }
		return slices.ContainsFunc(versions, isIn)
	}

	last := slices.IndexFunc(others, hasPath)
	if last < 0 || hasPath(b) {
		return err
	}

	refusal := fsm.Errorf(fsm.NotFound, "this backup has no %s; the last backup that has it is %s of %s",
		advice.Quote(path), others[last].ID, others[last].Date())
	refusal.Fields = []fsm.FieldError{{Field: "path", Message: refusal.Message}}

	return refusal
}

// backupsOfClient returns the readable backups of a backup's client, newest first. task is optional.
func backupsOfClient(c *rest.Call, b *fsm.Backup, task string) []*fsm.Backup {
	client, ok := c.View.Clients.Get(b.Client)
	if !ok {
		return nil
	}

	return readableBackups(c, client, 0, 0, task)
}

// listDeletedFiles returns the entries that a folder has in earlier backups of the task, but not in this one.
func listDeletedFiles(c *rest.Call) (FoundFiles, error) {
	folder, err := queryPath(c)
	if err != nil {
		return FoundFiles{}, err
	}

	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return FoundFiles{}, err
	}

	earlier := slices.DeleteFunc(backupsOfClient(c, b, b.Task), func(other *fsm.Backup) bool {
		return other.Task != b.Task || other.Date() >= b.Date()
	})

	in, err := openBackups(c, append([]*fsm.Backup{b}, earlier...))
	if err != nil {
		return FoundFiles{}, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), browseTimeout)
	defer cancel()

	present, err := c.Files.List(ctx, in[0], folder, backend.FilePage{Limit: entriesInMemory})
	if err != nil {
		return FoundFiles{}, err
	}

	origins, err := c.Files.Origins(ctx, in[0], folder)
	if err != nil {
		return FoundFiles{}, err
	}

	search := newDeletedSearch(present, len(earlier))
	for i, began := 0, time.Now(); i < len(earlier) && time.Since(began) < lookBackTimeout; i++ {
		listing, err := listSameFolder(ctx, c.Files, in[i+1], folder, origins)
		if err == nil || fsm.CodeOf(err) == fsm.NotFound {
			search.add(earlier[i], listing)
		}
	}

	return search.result(), nil
}

// listSameFolder lists the folder of another backup that was at the same place on the client. Its path in the
// backup may differ: /docs in a backup of /srv becomes /srv/docs once the task also has /etc.
func listSameFolder(
	ctx context.Context,
	files backend.Files,
	other backend.Stored,
	folder string,
	origins []string,
) (backend.FileListing, error) {
	if len(origins) == 1 {
		folder = origins[0]
	}

	found, err := files.Origins(ctx, other, folder)
	if err != nil || !slices.Equal(found, origins) {
		return backend.FileListing{}, err
	}

	return files.List(ctx, other, folder, backend.FilePage{Limit: entriesInMemory})
}

// deletedSearch collects the entries that earlier versions of a folder have in addition.
type deletedSearch struct {
	found FoundFiles
	seen  map[string]bool
	// unread is the first name of the present folder that was not read, "" if there is none.
	unread string
}

func newDeletedSearch(present backend.FileListing, backups int) *deletedSearch {
	s := &deletedSearch{
		found:  FoundFiles{Items: []backend.FoundFile{}, Backups: backups, Partial: present.Next != ""},
		seen:   map[string]bool{},
		unread: present.Next,
	}
	for _, f := range present.Files {
		s.seen[f.Name] = true
	}

	return s
}

// add takes the folder of the next older backup.
func (s *deletedSearch) add(b *fsm.Backup, listing backend.FileListing) {
	s.found.Searched++
	s.found.Partial = s.found.Partial || listing.Next != ""

	for _, f := range listing.Files {
		mayBePresent := s.unread != "" && f.Name >= s.unread
		if s.seen[f.Name] || mayBePresent {
			continue
		}
		if len(s.found.Items) == maxDeletedFiles {
			s.found.Partial = true
			return
		}

		s.seen[f.Name] = true
		s.found.Items = append(s.found.Items, backend.FoundFile{File: f, Backup: b.ID, StartedAt: b.Date().Time()})
	}
}

const maxDeletedFiles = 1000

func (s *deletedSearch) result() FoundFiles {
	out := s.found
	out.Total = len(out.Items)
	out.Partial = out.Partial || out.Searched < out.Backups
	slices.SortFunc(out.Items, func(a, b backend.FoundFile) int { return strings.Compare(a.Name, b.Name) })

	return out
}
