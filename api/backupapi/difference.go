package backupapi

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// Difference says what has changed between two backups. It compares content, not owners, modes or times.
type Difference struct {
	// Id of the newer backup
	Backup string `json:"backup"`

	// Id of the older backup; empty if there is none, so that everything is new
	Base string `json:"base"`

	New     ChangeTotal `json:"new"`
	Changed ChangeTotal `json:"changed"`
	Deleted ChangeTotal `json:"deleted"`

	// Only with change=encrypted, which leaves the other totals at 0
	Encrypted *ChangeTotal `json:"encrypted,omitempty"`

	// The changes, the largest first
	Items []backend.FileChange `json:"items"`

	// Number of changes, also those beyond the limit
	Total int `json:"total"`
}

// ChangeTotal adds up the files with one kind of change.
type ChangeTotal struct {
	Files int64 `json:"files"`

	// Whole size of these files. Only the pieces that differ take new space
	Bytes int64 `json:"bytes"`
}

const (
	defaultChanges = 100
	maxChanges     = 100_000

	encryptedChange = "encrypted"
)

func differenceRoute(path rest.Param) rest.Route {
	return rest.Get("/v1/backups/{backup}/diff", fsm.BackupsRestore, "diffBackup",
		"List the files that are new, changed or deleted in a backup", rest.Handle(compareBackups), path,
		rest.Param{
			Name:    "other",
			Kind:    "string",
			Summary: "Backup of the same repository to compare with; default: the good one before, of the same task",
		},
		rest.Param{
			Name: "change",
			Kind: "string",
			Summary: "List only this kind: new, changed, deleted or encrypted. " +
				"By default, the last compares with the backups from before the encryption",
		},
		rest.Param{Name: "limit", Kind: "integer", Summary: "Changes to list, at most 100000; default: 100"},
	).Audited(fsm.BrowseAction)
}

func compareBackups(c *rest.Call) (out Difference, err error) {
	totals := map[string]*ChangeTotal{"new": &out.New, "changed": &out.Changed, "deleted": &out.Deleted}
	only := c.Query.Get("change")
	compare := c.Files.Compare
	if only == encryptedChange {
		out.Encrypted = &ChangeTotal{}
		totals[only], compare = out.Encrypted, encryptedFiles(c)
	}
	if only != "" && totals[only] == nil {
		return out, rest.Invalid("change", "%q is not one of new, changed, deleted, encrypted", only)
	}

	limit, err := strconv.Atoi(cmp.Or(c.Query.Get("limit"), strconv.Itoa(defaultChanges)))
	if err != nil || limit < 1 || limit > maxChanges {
		return out, rest.Invalid("limit", "%q is not a number from 1 to %d", c.Query.Get("limit"), maxChanges)
	}

	at, err := queryPath(c)
	if err != nil {
		return out, err
	}

	older, newer, err := comparedBackups(c)
	if err != nil {
		return out, err
	}

	ctx, cancel := context.WithTimeout(c.Context(), browseTimeout)
	defer cancel()

	err = compare(ctx, older, newer, at, func(change backend.FileChange) {
		if change.Type != "symlink" { // as in the figures of a backup
			totals[change.Change].Files += change.Files
			totals[change.Change].Bytes += change.Size
		}
		if only != "" && only != change.Change {
			return
		}

		out.Total++
		if out.Items = append(out.Items, change); len(out.Items) > 2*limit {
			out.Items = largest(out.Items, limit)
		}
	})

	out.Backup, out.Base = newer.Backup, older.Backup
	out.Items = model.List(largest(out.Items, limit))

	return out, err
}

// encryptedFiles returns the comparison for change=encrypted. Unless the request names another backup, it lists what
// the screening of the backup has counted.
func encryptedFiles(c *rest.Call) comparison {
	return func(ctx context.Context, older, newer backend.Stored, at string, visit func(backend.FileChange)) error {
		b, _ := c.View.Backups.Get(newer.Backup)
		if c.Query.Get("other") == "" && len(fsm.ValueOf(b.Screening).Waves) > 0 {
			return encryptedFilesOf(ctx, c, b, at, visit)
		}

		return c.Files.FindEncrypted(ctx, older, newer, at, visit)
	}
}

// comparison is the type of [backend.Files.Compare].
type comparison = func(_ context.Context, older, newer backend.Stored, at string, visit func(backend.FileChange)) error

func largest(changes []backend.FileChange, limit int) []backend.FileChange {
	slices.SortFunc(changes, func(a, b backend.FileChange) int {
		return cmp.Or(cmp.Compare(b.Size, a.Size), strings.Compare(a.Path, b.Path), strings.Compare(a.Change, b.Change))
	})

	return changes[:min(len(changes), limit)]
}

// comparedBackups returns the two backups of a request, in whichever order it names them. The older one is
// zero if there is none.
func comparedBackups(c *rest.Call) (older, newer backend.Stored, err error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return older, newer, err
	}

	other, err := otherBackup(c, b)
	if err != nil {
		return older, newer, err
	}
	if other != nil && other.CreatedAt > b.CreatedAt {
		b, other = other, b
	}

	newer, err = repositoryAccess(c, b)
	if err == nil && other != nil {
		older, err = repositoryAccess(c, other)
	}

	return older, newer, err
}

func otherBackup(c *rest.Call, b *fsm.Backup) (*fsm.Backup, error) {
	ref := c.Query.Get("other")
	if ref == "" && c.Query.Get("change") == encryptedChange {
		if waves := fsm.ValueOf(b.Screening).Waves; len(waves) > 0 {
			ref = waves[0].Good
		}
	}
	if ref == "" {
		all := slices.Collect(c.View.Backups.By("good", b.Task))

		return c.NewestUsable(slices.DeleteFunc(all, func(other *fsm.Backup) bool {
			return other.Repository != b.Repository || other.CreatedAt >= b.CreatedAt
		})), nil
	}

	id, err := c.BackupID(ref, true)
	if err != nil {
		return nil, err
	}

	other, err := rest.Find(c.View.Backups, "backup", id)
	if err != nil {
		return nil, err
	}
	if err := c.MustSeeRow(other); err != nil {
		return nil, err
	}
	if other.Repository != b.Repository {
		return nil, rest.Invalid("other", "backup %s is in another repository; choose one of the same", ref)
	}

	return other, nil
}
