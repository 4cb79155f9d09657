package backupapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/naming"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
)

// Limits of a search in the backups of a client.
const (
	findFor  = 20 * time.Second // maximum duration; the response has what was found by then
	maxFound = 10_000
	maxQuery = 255 // maximum length of a name in bytes
)

// FoundFiles is a page of search results.
type FoundFiles struct {
	Items []backend.FoundFile `json:"items"`

	// Number of files found
	Total int `json:"total"`

	// Cursor of the next page; absent on the last page
	Next string `json:"next,omitempty"`

	// Number of backups to search
	Backups int `json:"backups"`

	// Number of completely searched backups, newest first
	Searched int `json:"searched"`

	// Whether the search stopped early; use a longer name or a shorter time range to find the rest
	Partial bool `json:"partial"`
}

// FileSearchArea defines the search for files in all backups of a client.
func FileSearchArea() rest.Area {
	span := []rest.Param{
		{
			Name:    "task",
			Kind:    "string",
			Summary: "Search only backups of this task (id or name)",
		},
		{
			Name:    "from",
			Kind:    "string",
			Summary: "Search only backups started at or after this time",
		},
		{
			Name:    "to",
			Kind:    "string",
			Summary: "Search only backups started before this time",
		},
	}

	named := slices.Concat(span, []rest.Param{{
		Name:    "name",
		Kind:    "string",
		Summary: "Part of the file name, or a pattern for the whole name with * ? [a-z]; case-insensitive",
	}}, rest.PageParams())

	dated := append(span[:len(span):len(span)], rest.Param{
		Name:    "path",
		Kind:    "string",
		Summary: "Path in the backups or original path on the client",
	})

	anywhere := []rest.Param{
		span[1],
		span[2],
		named[3],
		{
			Name:    "limit",
			Kind:    "integer",
			Summary: "Maximum number of files of each client",
		},
		{
			Name:    "next",
			Kind:    "string",
			Summary: "Cursor from the previous part",
		},
	}

	return rest.Area{
		rest.Get("/v1/files", access.BackupsRestore, "findFilesAnywhere",
			"Search the backups of all clients by file name. Answers after a few seconds with a part of the clients",
			rest.Handle(findAnywhere), anywhere...).Requires(
			"name"),
		rest.Get("/v1/clients/{client}/files", access.BackupsRestore, "findFiles",
			"Search the backups of a client by file name", rest.Handle(findFiles), named...).Requires(
			"name"),
		rest.Get("/v1/clients/{client}/history", access.BackupsRestore, "getFileHistory",
			"List the versions of a file in the backups of a client", rest.Handle(fileHistory), dated...).Requires(
			"path"),
	}
}

// ofClient returns the readable backups of the client in the path, newest first. The query
// parameters task, from and to restrict them.
func ofClient(c *rest.Call) ([]*catalog.Backup, error) {
	client, err := rest.FindVisible(c, c.View.Clients, "client")
	if err != nil {
		return nil, err
	}

	from, to, err := span(c)
	if err != nil {
		return nil, err
	}

	return readable(c, client, from, to, c.Query.Get("task")), nil
}

// readable returns the readable backups of a client that began in a time range, newest first.
// Without a task, it returns those of all tasks.
func readable(c *rest.Call, client *catalog.Client, from, to fsm.Time, task string) (all []*catalog.Backup) {
	tasks := append(naming.IDs(c.View, c.View.Tasks, task), task)
	for b := range c.View.Backups.By("client", client.ID) {
		if b.Snapshot == "" || b.Status == fsm.Deleted || b.Repository != client.Repository ||
			!c.Sees(b) || b.StartedAt < from || to != 0 && b.StartedAt >= to ||
			task != "" && !slices.Contains(tasks, b.Task) {
			continue
		}

		all = append(all, b)
	}

	slices.SortFunc(all, func(a, b *catalog.Backup) int {
		return cmp.Or(cmp.Compare(b.StartedAt, a.StartedAt), cmp.Compare(b.ID, a.ID))
	})

	return all
}

// span returns the time range of the query parameters from and to.
func span(c *rest.Call) (from, to fsm.Time, err error) {
	for name, at := range map[string]*fsm.Time{"from": &from, "to": &to} {
		value := c.Query.Get(name)
		if value == "" {
			continue
		}

		t, err := time.Parse(time.RFC3339, value)
		if err != nil {
			return 0, 0, rest.Invalid(name, "%q is not a time as in 2006-01-02T15:04:05Z", value)
		}

		*at = fsm.At(t)
	}

	return from, to, nil
}

// openAll opens the backups of a client for reading.
func openAll(c *rest.Call, backups []*catalog.Backup) ([]backend.Stored, error) {
	in := make([]backend.Stored, 0, len(backups))
	for _, b := range backups {
		if len(in) > 0 { // all are in one repository, which is opened once
			in = append(in, backend.Stored{
				Backup:     b.ID,
				Repository: in[0].Repository,
				Snapshot:   b.Snapshot,
			})

			continue
		}

		s, err := repositoryAccess(c, b)
		if err != nil {
			return nil, err
		}

		in = append(in, s)
	}

	return in, nil
}

// fileQuery returns the query for the parameter name, and the parameter limit.
func fileQuery(c *rest.Call) (backend.FileQuery, int, error) {
	q := backend.FileQuery{Name: c.Query.Get("name")}
	if q.Name == "" || len(q.Name) > maxQuery || strings.ContainsAny(q.Name, "/\x00") {
		return q, 0, rest.Invalid("name", "must be part of a file name or a pattern with * ? [a-z], without /")
	}

	limit, err := listing.Limit(c.Query)
	return q, limit, err
}

// findFiles searches the backups of a client for files by name.
func findFiles(c *rest.Call) (FoundFiles, error) {
	q, limit, err := fileQuery(c)
	if err != nil {
		return FoundFiles{}, err
	}

	q.Within, q.Most = findFor, maxFound
	backups, err := ofClient(c)
	if err != nil {
		return FoundFiles{}, err
	}

	q.In, err = openAll(c, backups)
	if err != nil || len(q.In) == 0 {
		return FoundFiles{Items: []backend.FoundFile{}}, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), maxBrowse)
	defer cancel()

	found, err := c.Files.Find(ctx, q)
	if err != nil {
		return FoundFiles{}, err
	}

	return foundPage(c, backups, found, limit)
}

// foundPage returns the requested page of the results. The cursor is the last backup and path,
// so that pages stay stable when backups are added or deleted.
func foundPage(c *rest.Call, backups []*catalog.Backup, found backend.FileFindings, limit int) (FoundFiles, error) {
	order := make(map[string]int, len(backups))
	for i, b := range backups {
		order[b.ID] = i
	}

	out := FoundFiles{
		Items:    []backend.FoundFile{},
		Total:    len(found.Found),
		Backups:  len(backups),
		Searched: found.Searched,
		Partial:  found.Partial,
	}

	remainder := found.Found
	if next := c.Query.Get("next"); next != "" {
		text, err := base64.RawURLEncoding.DecodeString(next)
		id, name, ok := strings.Cut(string(text), "\x00")
		at, known := order[id]
		if err != nil || !ok || !known {
			return FoundFiles{}, rest.Invalid("next", "is not a cursor of this search; start again without next")
		}

		for len(remainder) > 0 &&
			cmp.Or(cmp.Compare(order[remainder[0].Backup], at), cmp.Compare(remainder[0].Path, name)) <= 0 {
			remainder = remainder[1:]
		}
	}

	for _, f := range remainder[:min(len(remainder), limit)] {
		b := backups[order[f.Backup]]
		f.StartedAt = b.StartedAt.Time()
		if b.Task != "" {
			f.Task = naming.Task(c.View, b.Task)
		}

		out.Items = append(out.Items, f)
	}

	if len(remainder) > limit {
		last := remainder[limit-1]
		out.Next = base64.RawURLEncoding.EncodeToString([]byte(last.Backup + "\x00" + last.Path))
	}

	return out, nil
}

// fileHistory returns the versions of a file in the backups of a client.
func fileHistory(c *rest.Call) (rest.List[backend.FileVersion], error) {
	name, err := inside(c)
	if err != nil {
		return rest.List[backend.FileVersion]{}, err
	}
	if name == "/" {
		return rest.List[backend.FileVersion]{}, rest.Invalid("path", "must be the path of a file in the backups")
	}

	backups, err := ofClient(c)
	if err != nil {
		return rest.List[backend.FileVersion]{}, err
	}

	in, err := openAll(c, backups)
	if err != nil || len(in) == 0 {
		return rest.List[backend.FileVersion]{Items: []backend.FileVersion{}}, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), maxBrowse)
	defer cancel()

	versions, err := c.Files.History(ctx, in, name)
	return rest.List[backend.FileVersion]{Items: model.List(versions), Total: len(versions)}, err
}
