package provider

import (
	"context"
	"runtime/debug"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"

	"bcm/internal/panics"
)

// WithPanicRecovery returns a directory in which a panic while reading fails the operation. kopia
// reads in goroutines of its own, where a panic would end the process.
func WithPanicRecovery(dir fs.Directory) fs.Directory { return guardedDir{dir} }

// Recover turns a panic into the error of a function, and fails the operation of the context.
// Functions that kopia may call in its own goroutines defer it.
func Recover(ctx context.Context, err *error) {
	if p := recover(); p != nil {
		*err = &panics.Error{Value: p, Stack: string(debug.Stack())}
		OperationOf(ctx).Fail(*err)
	}
}

// guarded returns the result of read. If read panics, the operation fails.
func guarded[T any](ctx context.Context, read func(context.Context) (T, error)) (value T, err error) {
	defer Recover(ctx, &err)

	return read(ctx)
}

type guardedDir struct{ fs.Directory }

func (d guardedDir) Iterate(ctx context.Context) (fs.DirectoryIterator, error) {
	entries, err := guarded(ctx, d.Directory.Iterate)
	if err != nil {
		return nil, err
	}

	return guardedIterator{entries}, nil
}

type guardedIterator struct{ fs.DirectoryIterator }

func (it guardedIterator) Next(ctx context.Context) (fs.Entry, error) {
	entry, err := guarded(ctx, it.DirectoryIterator.Next)

	switch e := entry.(type) {
	case fs.Directory:
		return guardedDir{e}, err
	case fs.Symlink:
		return guardedLink{e}, err
	case storingFile:
		return guardedFile{e}, err
	}

	return entry, err
}

// storingFile is a file that stores its content itself.
type storingFile interface {
	fs.File
	snapshot.HasDirEntryOrNil
}

type guardedFile struct{ storingFile }

func (f guardedFile) DirEntryOrNil(ctx context.Context) (*snapshot.DirEntry, error) {
	return guarded(ctx, f.storingFile.DirEntryOrNil)
}

type guardedLink struct{ fs.Symlink }

func (l guardedLink) Readlink(ctx context.Context) (string, error) {
	return guarded(ctx, l.Symlink.Readlink)
}
