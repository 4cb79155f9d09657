package source

import (
	"fmt"
	"path"

	"bcm/agent/backup"
	"bcm/agent/folders"
)

const nodeKey skipReason = "the private key of a node of this grid"

// skipNodeKey reports whether a file of a directory is left out because it is the key of a node.
func (s *reader) skipNodeKey(f *fileNode) bool {
	if !folders.IsNodeKey(int(f.fd.Fd()), f.diskName) {
		return false
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	origin := path.Join(f.parent.origin(), f.diskName)
	s.skipped = append(s.skipped, SkippedFolder{Path: f.snapshotPath(), Origin: origin, Reason: string(nodeKey)})

	return true
}

// checkNoNodeKey returns an error if a path of the source is the key of a node.
func (s *Source) checkNoNodeKey() error {
	for _, t := range s.sourcePaths {
		if folders.IsNodeKey(int(t.fd.Fd()), t.diskName) {
			return fmt.Errorf("%w: %s is %s, which no backup contains", backup.ErrSource, t.origin, nodeKey)
		}
	}

	return nil
}
