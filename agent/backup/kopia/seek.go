package kopia

import (
	"cmp"

	"bcm/agent/backup/kopia/provider"
)

// Seek reads the chunk at the new position, so it fails in the same ways as Read.
func (f *openFile) Seek(offset int64, whence int) (int64, error) {
	at, err := f.Reader.Seek(offset, whence)
	if err != nil {
		err = cmp.Or(f.op.Err(), provider.ClassifyRead(err))
	}

	return at, err
}
