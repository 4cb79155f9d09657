package restore

import (
	"context"
	"io"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/sparse"
)

const (
	// maxSamples limits how many chunks are downloaded to find holes.
	maxSamples = 256
	// zerosRatio is a compression ratio that hardly any other data than zeros reaches.
	zerosRatio = 500
)

// sizeEstimator estimates the room that files take without their holes. Backups don't record holes, but only a
// chunk that compresses can have one. It reads the first such chunks, and assumes that the others are similar.
type sizeEstimator struct {
	rep    repo.Repository
	reader *tree.FileReader

	mu      sync.Mutex
	samples map[object.ID]int64 // the bytes outside of holes
	saved   int64               // by compression, in the samples that aren't only zeros
	holes   int64               // in those samples
}

// onDisk returns the room that a regular file takes on a file system.
func (z *sizeEstimator) onDisk(ctx context.Context, e *tree.Entry, room *target.Room) (size int64) {
	chunks := []object.IndirectObjectEntry{{Object: e.ObjectID, Length: e.FileSize}}
	if list, isLarge := e.ObjectID.IndexObjectID(); isLarge {
		chunks, _ = z.reader.Chunks(ctx, list) // without its list, the file isn't restored
	}

	for _, c := range chunks {
		packed := c.Length
		if id, _, ok := c.Object.ContentID(); ok {
			if info, err := z.rep.ContentInfo(ctx, id); err == nil {
				packed = min(packed, int64(info.PackedLength))
			}
		}

		switch {
		case room.Compresses:
			size += packed
		case c.Length < sparse.HoleSize || c.Length-packed < sparse.HoleSize/2:
			size += c.Length
		default:
			size += z.withoutHoles(ctx, c, packed)
		}
	}

	return room.SizeOnDisk(size)
}

func (z *sizeEstimator) withoutHoles(ctx context.Context, c object.IndirectObjectEntry, packed int64) int64 {
	z.mu.Lock()
	defer z.mu.Unlock()

	size, known := z.samples[c.Object]
	seemsEmpty := packed*zerosRatio < c.Length

	switch {
	case known:
		return size
	case len(z.samples) == maxSamples && seemsEmpty:
		return 0
	case len(z.samples) == maxSamples:
		return c.Length - int64(float64(c.Length-packed)*min(float64(z.holes)/float64(z.saved+1), 1))
	case z.samples == nil:
		z.samples = map[object.ID]int64{}
	}

	content := z.reader.Open(ctx, c.Object)
	defer content.Close()

	data, _ := io.ReadAll(content) // a damaged file isn't restored
	size = sparse.DataSize(data, c.Start)
	z.samples[c.Object] = size

	if !seemsEmpty {
		z.saved += c.Length - packed
		z.holes += c.Length - size
	}

	return size
}
