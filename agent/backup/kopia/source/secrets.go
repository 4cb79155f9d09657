package source

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/folders"
	"bcm/internal/filename"
)

const gridSecret skipReason = "a file with a secret of the grid"

// skipSecret reports whether a file of a directory is left out because it has a secret of the grid.
func (s *reader) skipSecret(f *fileNode) bool {
	folder := cmp.Or(f.parent.relToSource, f.parent.sourcePath.origin)
	mustKeep := s.Only != nil // an undo backup has the only copy, and puts it back nowhere else
	if mustKeep || !folders.MayHoldSecret(folder, f.diskName, f.size) {
		return false
	}

	f.limiter().acquire()
	secret := folders.HoldsSecret(int(f.fd.Fd()), f.diskName)
	f.limiter().release()

	if secret {
		s.mu.Lock()
		defer s.mu.Unlock()

		origin := path.Join(f.parent.origin(), f.diskName)
		s.skipped = append(s.skipped, SkippedFolder{Path: f.snapshotPath(), Origin: origin, Reason: string(gridSecret)})
	}

	return secret
}

// dropSecretPaths leaves out the paths of the source that are such files themselves. It fails if none is left.
func (s *Source) dropSecretPaths() error {
	s.sourcePaths = slices.DeleteFunc(s.sourcePaths, func(t sourcePath) bool {
		var st unix.Stat_t
		fd := int(t.fd.Fd())
		if t.diskName == "." || unix.Fstatat(fd, t.diskName, &st, 0) != nil ||
			!folders.MayHoldSecret(path.Dir(t.origin), t.diskName, st.Size) || !folders.HoldsSecret(fd, t.diskName) {
			return false
		}

		skipped := SkippedFolder{filename.Stored(t.name), t.origin, string(gridSecret)}
		s.reader.secretPaths = append(s.reader.secretPaths, skipped)
		_ = t.fd.Close() // it was only read from
		return true
	})

	if len(s.sourcePaths) == 0 {
		return fmt.Errorf("%w: %s is %s, which no backup contains; keep a copy outside the grid",
			backup.ErrSource, s.reader.secretPaths[0].Origin, gridSecret)
	}

	return nil
}
