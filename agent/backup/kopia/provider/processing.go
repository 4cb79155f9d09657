package provider

import (
	"context"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/bottleneck"
)

// WatchProcessing returns a writer whose work counts as [bottleneck.Processing].
func WatchProcessing(w repo.RepositoryWriter) repo.RepositoryWriter { return watchedRepository{w} }

type watchedRepository struct{ repo.RepositoryWriter }

func (r watchedRepository) NewObjectWriter(ctx context.Context, o object.WriterOptions) object.Writer {
	return watchedObject{r.RepositoryWriter.NewObjectWriter(ctx, o), bottleneck.Of(ctx)}
}

type watchedObject struct {
	object.Writer
	watch *bottleneck.Watch
}

func (o watchedObject) Write(p []byte) (int, error) {
	defer o.watch.During(bottleneck.Processing)()
	return o.Writer.Write(p)
}

func (o watchedObject) Result() (object.ID, error) {
	defer o.watch.During(bottleneck.Processing)()
	return o.Writer.Result()
}
