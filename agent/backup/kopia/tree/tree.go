package tree

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/provider"
)

// StreamType is kopia's identifier at the beginning of each directory object.
const StreamType = "kopia:directory"

// VirtualRoot is the name of a root that isn't a directory of the source. No real directory has
// it; that of "/" gets another name.
const VirtualRoot = "/"

// errNoDir is returned when an element of a path isn't a directory.
var errNoDir = errors.New("not a directory")

// Entry is an entry of a directory in a snapshot.
type Entry struct {
	snapshot.DirEntry
	Attributes attributes.Attributes `json:"bcm"`
}

// Directory is a directory object.
type Directory struct {
	Stream  string          `json:"stream"`
	Entries []*Entry        `json:"entries"`
	Root    attributes.Root `json:"bcm"` // only in the root of a snapshot
}

// Modified returns the modification time.
func (e *Entry) Modified() time.Time {
	if m := e.Attributes.Modified; m != nil {
		return time.Unix(m.Sec, m.Nsec)
	}
	return e.ModTime.ToTime()
}

// Mode returns the mode including the type.
func (e *Entry) Mode() fs.FileMode {
	mode := fs.FileMode(e.Permissions)
	switch e.Type {
	case snapshot.EntryTypeDirectory:
		return mode | fs.ModeDir
	case snapshot.EntryTypeSymlink:
		return mode | fs.ModeSymlink
	}

	return mode | attributes.FileMode(e.Attributes.SpecialType).Type()
}

// Root returns the root of a snapshot, without its attributes.
func Root(m *snapshot.Manifest) *Entry { return &Entry{DirEntry: *m.RootEntry} }

// RootWithAttributes returns the root of a snapshot with its attributes. Those of other
// directories are in their parent directory.
func RootWithAttributes(ctx context.Context, rep repo.Repository, m *snapshot.Manifest) (*Entry, error) {
	root := Root(m)
	if root.Type != snapshot.EntryTypeDirectory {
		return root, nil
	}

	recorded, err := ReadRoot(ctx, rep, root)
	if err != nil {
		return nil, err
	}

	root.Attributes = recorded.Attributes
	return root, nil
}

// Find returns the entry at a path below root. "/" and "" are root itself.
func Find(ctx context.Context, rep repo.Repository, root *Entry, path string) (*Entry, error) {
	at := root
	for part := range strings.SplitSeq(path, "/") {
		if part == "" {
			continue
		}
		if at.Type != snapshot.EntryTypeDirectory {
			return nil, fmt.Errorf("%w in the backup: %s", backup.ErrNotFound, path)
		}

		var err error
		if at, err = Lookup(ctx, rep, at, part); err != nil {
			return nil, err
		}
		if at == nil {
			return nil, fmt.Errorf("%w in the backup: %s", backup.ErrNotFound, path)
		}
	}

	return at, nil
}

// ReadLink returns the target of a symbolic link.
func ReadLink(ctx context.Context, rep repo.Repository, link *Entry) (string, error) {
	return provider.Retry(ctx, func() (string, error) {
		r, err := rep.OpenObject(ctx, link.ObjectID)
		if err != nil {
			return "", provider.ClassifyRead(err)
		}

		target, err := io.ReadAll(r)
		return string(target), provider.ClassifyRead(errors.Join(err, r.Close()))
	})
}
