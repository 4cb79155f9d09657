package source

import (
	"context"
	"io"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/provider"
)

// kopia reads and writes on goroutines of its own. These wrappers turn a panic there into a failure
// of the backup; see [provider.Recover].

type guardedRepository struct{ repo.RepositoryWriter }

func (g guardedRepository) NewObjectWriter(ctx context.Context, o object.WriterOptions) object.Writer {
	return guardedObject{g.RepositoryWriter.NewObjectWriter(ctx, o), ctx}
}

type guardedObject struct {
	object.Writer
	ctx context.Context
}

func (g guardedObject) Write(p []byte) (_ int, err error) {
	defer provider.Recover(g.ctx, &err)

	return g.Writer.Write(p)
}

func (g guardedObject) Result() (_ object.ID, err error) {
	defer provider.Recover(g.ctx, &err)

	return g.Writer.Result()
}

type guardedStream struct {
	io.ReadCloser
	ctx context.Context
}

func (g guardedStream) Read(p []byte) (_ int, err error) {
	defer provider.Recover(g.ctx, &err)

	return g.ReadCloser.Read(p)
}

func (g guardedStream) Close() (err error) {
	defer provider.Recover(g.ctx, &err)

	return g.ReadCloser.Close()
}
