package source

import (
	"fmt"
	"path"
	"slices"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
)

// CheckUndoPaths returns an error unless the paths of an undo backup are the folders that its restore has opened.
func (s *Source) CheckUndoPaths() error {
	if len(s.Links) > 0 {
		return fmt.Errorf("%w: %s has just become a link", backup.ErrSource, s.Links[0].Path)
	}

	for _, p := range s.Paths {
		if !utf8.ValidString(p) {
			return fmt.Errorf("%w: the path %q is not valid UTF-8", backup.ErrSource, p)
		}
	}

	return nil
}

// namesToUndo returns the names of a directory that belong in the backup, which is all unless it is an undo backup.
func (d *dirNode) namesToUndo(names []string) []string {
	only := d.reader.Only
	if only == nil {
		return names
	}

	dir := d.origin()
	return slices.DeleteFunc(names, func(name string) bool { return !only.Reaches(path.Join(dir, name)) })
}

// markStored tells the restore of an undo backup in which state an entry was read, and records its identity.
func (n *diskNode) markStored(a *attributes.Attributes) {
	only := n.reader.Only
	if only == nil || n.parent == nil {
		return
	}

	only.MarkStored(path.Join(n.parent.origin(), n.diskName), &n.stat)
	if n.stat.Mode&unix.S_IFMT != unix.S_IFDIR {
		a.Identity = attributes.IdentityOf(int(n.fd.Fd()), n.diskName, n.stat.Ino)
	}
}
