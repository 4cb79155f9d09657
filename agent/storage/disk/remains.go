package disk

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/internal/filename"
)

// Remains implements [backend.Backend]. It reads the damaged file, or else the newest in the quarantine.
// Bad sectors read as zeros.
func (s *Store) Remains(_ context.Context, ns, name string, offset, length int64) (io.ReadCloser, error) {
	if err := backend.CheckNames(ns, name); err != nil {
		return nil, err
	}

	var paths []string
	var unreadable error
	if s.expects(ns, name) {
		paths, unreadable = filename.Glob(filepath.Join(s.quarantineDir(), ns), name+"~*")
		paths = append(paths, s.path(ns, name))
	}

	for _, path := range slices.Backward(paths) {
		info, err := os.Stat(path)
		if err != nil || info.Size() <= headerSize+offset {
			continue
		}

		f, err := openRegular(path)
		if isUnreadable(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("storage: %w", err)
		}

		return struct {
			io.Reader
			io.Closer
		}{io.NewSectionReader(salvager{f}, headerSize+offset, min(length, info.Size()-headerSize-offset)), f}, nil
	}

	if unreadable != nil {
		return nil, fmt.Errorf("storage: %w", unreadable)
	}

	return nil, fmt.Errorf("%w: %s", blob.ErrMissing, name)
}
