package source

import (
	"fmt"
	"os"
	"path"
	"strings"

	"bcm/agent/backup"
	"bcm/fsm"
)

// CheckCopies returns an error if a link leads a path out of the snapshot or the restored backup that it is in. An
// absolute link in a copy still points to the live files.
func CheckCopies(s fsm.Source, isImport bool) error {
	for i, origin := range s.Origins() {
		at := path.Clean(s.Paths[i])
		if !isImport && at == path.Clean(origin) {
			continue
		}

		if err := checkCopy(at, path.Clean(origin), isImport); err != nil {
			return fmt.Errorf("%w: %w", backup.ErrSource, err)
		}
	}

	return nil
}

func checkCopy(at, origin string, isImport bool) error {
	reached := followLinks(at, "/", "/")
	if reached == at || reached == "" { // Open reports a loop
		return nil
	}

	// The copy begins at or above the names that both paths end with.
	top, originalTop := at, origin
	for top != "/" && path.Base(top) == path.Base(originalTop) {
		top, originalTop = path.Dir(top), path.Dir(originalTop)
	}

	candidates := []string{followLinks(at, top, resolveLinks(originalTop))}
	for root := path.Dir(at); root != "/" && root != "."; root = path.Dir(root) {
		candidates = append(candidates, followLinks(at, root, "/"))
	}

	for _, meant := range candidates {
		_, err := os.Lstat(meant)
		if err == nil && meant != reached {
			return fmt.Errorf("a link leads from %s out of the copy, to %s; the copy has these files in %s, "+
				"so use that as --path", at, reached, meant)
		}
	}

	// A task may reach its snapshot through a symlink. That is only wrong if the link was copied from the original.
	_, staysInside := relativeTo(resolveLinks(top), reached)
	isLive := at != origin && reached == resolveLinks(origin)
	if isImport && (isLive || !staysInside) || isLive && !staysInside && reached != origin {
		return fmt.Errorf("a link leads from %s out of the copy, to %s; "+
			"use a copy of that folder as --path, and name it without links", at, reached)
	}

	return nil
}

// followLinks returns a path below root without links, even if it doesn't exist. root is a copy of the folder
// original, so absolute links into that folder lead into root. It returns "" for a loop.
func followLinks(at, root, original string) string {
	rest, _ := relativeTo(root, at)
	root = resolveLinks(root)
	reached := root

	for links := 0; rest != ""; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		to, err := os.Readlink(path.Join(reached, name))
		if err != nil {
			reached = path.Join(reached, name)
			continue
		}

		if links++; links > backup.MaxLinks {
			return ""
		}

		if rel, within := relativeTo(original, to); within {
			reached, to = root, rel
		} else if path.IsAbs(to) {
			reached = "/"
		}
		rest = to + "/" + rest
	}

	return reached
}
