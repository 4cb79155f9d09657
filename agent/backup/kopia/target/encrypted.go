package target

import (
	"io"
	"os"
	"syscall"

	"bcm/agent/backup/kopia/fileclass"
)

// looksEncrypted reports whether the regular file in the place of a stored one is an attack's work rather than a
// person's. In doubt it stays, and the restore lists it: a file that can't be read, or one that was as opaque before.
func (t *Target) looksEncrypted(f *File, size int64) bool {
	existing, err := t.openExisting(f.Path, os.O_RDONLY|syscall.O_NONBLOCK) // it may be a named pipe by now
	if err != nil {
		return false
	}
	defer func() { _ = existing.Close() }() // it was only read from

	if size < fileclass.MinSize {
		content, err := io.ReadAll(io.LimitReader(existing, size))
		return err == nil && !fileclass.IsText(content)
	}

	before := f.Attributes.Class
	now, _ := fileclass.Read(existing, size) // it is None after an error
	if before.IsOpaque() {
		return fileclass.IsEncryption(before, now)
	}

	return now.IsOpaque()
}
