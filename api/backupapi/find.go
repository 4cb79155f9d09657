package backupapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Limits of a search in the backups of a client.
const (
	clientSearchTimeout = 20 * time.Second // maximum duration; the response has what was found by then
	maxFoundFiles       = 10_000
	maxNameLength       = 255 // maximum length of a name in bytes
)

// unsearchedHeader marks the response to a search that could not read backups, and gives the reason. On an error, it
// tells a client that the storage is at fault, so that waiting for an election is useless.
const unsearchedHeader = "Bcm-Unsearched"

func markUnsearched(c *rest.Call) {
	c.Writer.Header().Set(unsearchedHeader, backend.ErrUnsearched.Error())
}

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
	rangeParams := []rest.Param{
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

	searchParams := slices.Concat(rangeParams, []rest.Param{{
		Name:    "name",
		Kind:    "string",
		Summary: "Part of the file name, or a pattern for the whole name with * ? [a-z]; case-insensitive",
	}}, rest.PageParams())

	historyParams := append(rangeParams[:len(rangeParams):len(rangeParams)], rest.Param{
		Name:    "path",
		Kind:    "string",
		Summary: "Path in the backups or original path on the client",
	})

	gridSearchParams := []rest.Param{
		rangeParams[1],
		rangeParams[2],
		searchParams[3],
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
		rest.Get("/v1/files", fsm.BackupsRestore, "findFilesAnywhere",
			"Search the backups of all clients by file name. Answers after a few seconds with a part of the clients",
			rest.Handle(findAnywhere), gridSearchParams...).
			Requires("name").Audited(fsm.SearchAction),
		rest.Get("/v1/clients/{client}/files", fsm.BackupsRestore, "findFiles",
			"Search the backups of a client by file name", rest.Handle(findFiles), searchParams...).
			Requires("name").Audited(fsm.SearchAction),
		rest.Get("/v1/clients/{client}/history", fsm.BackupsRestore, "getFileHistory",
			"List the versions of a file in the backups of a client", rest.Handle(fileHistory), historyParams...).
			Requires("path").Audited(fsm.SearchAction),
	}
}

// backupsToSearch returns the readable backups of the client in the path, newest first. The query
// parameters task, from and to restrict them.
func backupsToSearch(c *rest.Call) ([]*fsm.Backup, error) {
	client, err := rest.FindVisible(c, c.View.Clients, "client")
	if err != nil {
		return nil, cmp.Or(explainServerClient(c), err)
	}

	from, to, err := timeRange(c)
	if err != nil {
		return nil, err
	}

	all := readableBackups(c, client, from, to, c.Query.Get("task"))
	if len(all) > 0 {
		c.WarnIfNotNewest(all[0])
	}

	return all, nil
}

// explainServerClient returns an error if the path names a client of a SEP sesam server.
func explainServerClient(c *rest.Call) error {
	m, err := model.FindForeign(c.View, fsm.ServerClient, c.PathParam("client"), c.Sees)
	if err == nil && (m == nil || !c.Sees(m)) {
		return nil
	}

	return fsm.Errorf(fsm.NotFound, "this is a client of a SEP sesam server, whose backups bcm can't read; "+
		"search on that server")
}

// readableBackups returns the readable backups of a client that began in a time range, newest
// first. Without a task, it returns those of all tasks.
func readableBackups(c *rest.Call, client *fsm.Client, from, to table.Time, task string) []*fsm.Backup {
	var all []*fsm.Backup
	tasks := append(model.MatchedIDs(c.View, c.View.Tasks, task), task)
	for b := range c.View.Backups.By("client", client.ID) {
		integrity := c.View.Integrity(b) // a damaged backup may be the only one with a file
		stored := b.IsStored() && integrity != fsm.BackupGivenUp &&
			(b.Repository == client.Repository || !c.View.Condition(b).IsLostOnSite())
		inRange := b.Date() >= from && (to == 0 || b.Date() < to)
		ofTask := task == "" || slices.Contains(tasks, b.Task)
		if stored && inRange && ofTask && c.Sees(b) {
			all = append(all, b)
		}
	}

	slices.SortFunc(all, func(a, b *fsm.Backup) int {
		return cmp.Or(cmp.Compare(b.Date(), a.Date()), cmp.Compare(b.ID, a.ID))
	})

	return all
}

// timeRange returns the time range of the query parameters from and to.
func timeRange(c *rest.Call) (from, to table.Time, err error) {
	for name, at := range map[string]*table.Time{"from": &from, "to": &to} {
		value := c.Query.Get(name)
		if value == "" {
			continue
		}

		t, err := time.Parse(time.RFC3339, value)
		if err != nil {
			return 0, 0, rest.Invalid(name, "%q is not a time as in 2006-01-02T15:04:05Z", value)
		}

		*at = table.At(t)
	}

	return from, to, nil
}

// openBackups opens the backups of a client for reading.
func openBackups(c *rest.Call, backups []*fsm.Backup) ([]backend.Stored, error) {
	in := make([]backend.Stored, 0, len(backups))
	for i, b := range backups {
		if i > 0 && b.Repository == backups[i-1].Repository { // its access is worked out once
			in = append(in, backend.Stored{
				Backup:     b.ID,
				Repository: in[i-1].Repository,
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

// parseFileQuery returns the query for the parameter name, and the parameter limit.
func parseFileQuery(c *rest.Call) (backend.FileQuery, int, error) {
	q := backend.FileQuery{Name: c.Query.Get("name")}
	if q.Name == "" || len(q.Name) > maxNameLength || strings.ContainsAny(q.Name, "/\x00") {
		return q, 0, rest.Invalid("name", "must be part of a file name or a pattern with * ? [a-z], without /")
	}

	limit, err := listing.ParseLimit(c.Query)
	return q, limit, err
}

// findFiles searches the backups of a client for files by name.
func findFiles(c *rest.Call) (FoundFiles, error) {
	q, limit, err := parseFileQuery(c)
	if err != nil {
		return FoundFiles{}, err
	}

	q.Timeout, q.Limit = clientSearchTimeout, maxFoundFiles
	backups, err := backupsToSearch(c)
	if err != nil {
		return FoundFiles{}, err
	}

	q.Backups, err = openBackups(c, backups)
	if err != nil || len(q.Backups) == 0 {
		return FoundFiles{Items: []backend.FoundFile{}}, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), browseTimeout)
	defer cancel()

	found, err := c.Files.Find(ctx, q)
	hasSkipped := err == nil && !found.Partial && found.Searched < len(backups)
	if hasSkipped || fsm.CodeOf(err) == fsm.Unavailable {
		markUnsearched(c)
	}

	if err != nil {
		return FoundFiles{}, err
	}

	return searchResultPage(c, backups, found, limit)
}

// searchResultPage returns the requested page of the results. The cursor is the last backup and
// path, so that pages stay stable when backups are added or deleted.
func searchResultPage(
	c *rest.Call,
	backups []*fsm.Backup,
	found backend.FileFindings,
	limit int,
) (FoundFiles, error) {
	order := make(map[string]int, len(backups))
	for i, b := range backups {
		order[b.ID] = i
	}

	out := FoundFiles{
		Items:    []backend.FoundFile{},
		Total:    len(found.Found),
		Backups:  len(backups),
		Searched: found.Searched,
		Partial:  found.Partial || found.Searched < len(backups),
	}

	remainder := found.Found
	if next := c.Query.Get("next"); next != "" {
		text, err := base64.RawURLEncoding.DecodeString(next)
		id, name, ok := strings.Cut(string(text), "\x00")
		at, known := order[id]
		if err != nil || !ok || !known {
			return FoundFiles{}, rest.Invalid("next", "is not a cursor of this search; start again without next")
		}

		sent := func(f backend.FoundFile) bool {
			return cmp.Or(cmp.Compare(order[f.Backup], at), cmp.Compare(f.Path, name)) <= 0
		}
		for len(remainder) > 0 && sent(remainder[0]) {
			remainder = remainder[1:]
		}
	}

	for _, f := range remainder[:min(len(remainder), limit)] {
		b := backups[order[f.Backup]]
		f.StartedAt = b.Date().Time()
		if b.Task != "" {
			f.Task = model.TaskName(c.View, b.Task)
		}

		c.WarnIfUnusable(b.ID)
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
	name, err := queryPath(c)
	if err != nil {
		return rest.List[backend.FileVersion]{}, err
	}
	if name == "/" {
		return rest.List[backend.FileVersion]{}, rest.Invalid("path", "must be the path of a file in the backups")
	}

	backups, err := backupsToSearch(c)
	if err != nil {
		return rest.List[backend.FileVersion]{}, err
	}

	in, err := openBackups(c, backups)
	if err != nil || len(in) == 0 {
		return rest.List[backend.FileVersion]{Items: []backend.FileVersion{}}, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), browseTimeout)
	defer cancel()

	versions, err := c.Files.History(ctx, in, name)
	if errors.Is(err, backend.ErrUnsearched) {
		markUnsearched(c)
		err = nil // the versions in the other backups are what a restore needs now
	} else if fsm.CodeOf(err) == fsm.Unavailable {
		markUnsearched(c)
	}

	for _, v := range versions {
		for _, id := range v.Backups {
			c.WarnIfUnusable(id)
		}
	}

	return rest.List[backend.FileVersion]{Items: model.List(versions), Total: len(versions)}, err
}
