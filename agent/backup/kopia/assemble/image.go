package assemble

import (
	"cmp"
	"context"
	"runtime"
	"slices"

	"github.com/kopia/kopia/repo/object"
	"golang.org/x/sync/errgroup"

	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/backup/workload"
	"bcm/internal/panics"
	"bcm/internal/sparse"
)

const (
	smallestImageChunk = 256 << 10
	// groupSize is how much of an image is worked on at once. A group of zeros becomes one chunk, which keeps the
	// list of a sparse image short.
	groupSize = tree.MaxChunkSize
	// comparedRun is the number of neighbouring chunks that are compared in the same backup, to save seeks.
	comparedRun = 4
)

type chunk = object.IndirectObjectEntry

// imageWriter stores one image.
type imageWriter struct {
	*Builder
	image     workload.Image
	chunkSize int64
	turn      int64
	earlier   *earlierChunks
	zeros     map[int64]object.ID // by length
	group     []byte
	stats     workload.ImageStats
}

// AddImage implements [workload.Builder].
func (b *Builder) AddImage(
	ctx context.Context, at string, image workload.Image, turn uint64,
) (_ workload.ImageStats, err error) {
	w := &imageWriter{
		Builder:   b,
		image:     image,
		chunkSize: workload.ChunkSize(smallestImageChunk, image.Size()),
		turn:      int64(turn % workload.ComparedParts),
		zeros:     map[int64]object.ID{},
		group:     make([]byte, groupSize),
	}

	n := newNode(workload.File{Mode: 0o600, Modified: b.Writer.Time(), ChunkSize: w.chunkSize})
	n.FileSize = image.Size()
	b.Meter.SetItem(at)
	b.Meter.AddTotal(1, n.FileSize)

	w.earlier = b.openEarlier(ctx, at, &n.Entry)
	defer w.earlier.stop()

	if n.ObjectID, err = w.storeAll(ctx); err == nil {
		b.countFile()
		b.put(at, n)
	}

	return w.stats, err
}

func (w *imageWriter) storeAll(ctx context.Context) (_ object.ID, err error) {
	size := w.image.Size()
	for _, length := range []int64{w.chunkSize, size % w.chunkSize, groupSize} {
		if w.zeros[length], err = w.storeChunk(ctx, w.group[:length]); err != nil {
			return object.EmptyID, err
		}
	}

	list := newListWriter(ctx, w.Writer, w.zeros[0])
	defer list.close()

	for start := int64(0); start < size; start += groupSize {
		length := min(groupSize, size-start)
		chunks, err := w.storeGroup(ctx, start, start+length)
		if err := cmp.Or(context.Cause(ctx), err); err != nil {
			return object.EmptyID, err
		}

		if length == groupSize && !slices.ContainsFunc(chunks, w.hasData) {
			chunks = []chunk{{Start: start, Length: length, Object: w.zeros[length]}}
		}

		for _, c := range chunks {
			if list.add(c); w.hasData(c) {
				w.stats.Data += c.Length
			}
		}

		w.Meter.AddDone(0, length)
	}

	return list.finish()
}

func (w *imageWriter) hasData(c chunk) bool { return c.Object != w.zeros[c.Length] }

// storeGroup reads the chunks one after the other, and stores several at once.
func (w *imageWriter) storeGroup(ctx context.Context, start, end int64) (chunks []chunk, err error) {
	for ; start < end; start += w.chunkSize {
		chunks = append(chunks, chunk{Start: start, Length: min(w.chunkSize, end-start)})
	}

	var storing errgroup.Group
	storing.SetLimit(runtime.GOMAXPROCS(0))

	expected := make([]object.ID, len(chunks))
	for i := 0; i < len(chunks) && err == nil; i++ {
		expected[i], err = w.lookUp(ctx, &chunks[i])
		if err == nil && chunks[i].Object == object.EmptyID {
			err = w.read(ctx, &chunks[i], &storing)
		}
	}

	if err := cmp.Or(storing.Wait(), err); err != nil {
		return nil, err
	}

	for i, c := range chunks {
		if expected[i] != object.EmptyID && expected[i] != c.Object {
			return nil, workload.ErrUntracked
		}
	}

	return chunks, nil
}

// lookUp sets the object of a chunk that need not be read. For a clean chunk, it returns the parent's object.
func (w *imageWriter) lookUp(ctx context.Context, c *chunk) (expected object.ID, err error) {
	zero, clean := true, true
	for e := (workload.Extent{End: c.Start}); e.End < c.Start+c.Length; {
		if e, err = w.image.ExtentAt(e.End); err != nil {
			return expected, err
		}
		zero, clean = zero && e.Zero, clean && e.Clean
	}

	if clean {
		if expected = w.earlier.at(c.Start); expected == w.zeros[groupSize] {
			expected = w.zeros[c.Length]
		}
	}

	isCompared := c.Start/w.chunkSize/comparedRun%workload.ComparedParts == w.turn
	switch {
	case zero:
		c.Object = w.zeros[c.Length]
	case expected != object.EmptyID && !isCompared && w.IsIntact(ctx, expected):
		c.Object = expected
	}

	return expected, nil
}

func (w *imageWriter) read(ctx context.Context, c *chunk, storing *errgroup.Group) error {
	data := w.group[c.Start%groupSize:][:c.Length]
	if _, err := w.image.ReadAt(data, c.Start); err != nil {
		return err
	}

	if w.stats.Read += c.Length; sparse.IsZero(data) {
		c.Object = w.zeros[c.Length]
		return nil
	}

	storing.Go(func() (err error) {
		c.Object, err = panics.Catch(func() (object.ID, error) { return w.storeChunk(ctx, data) })
		return err
	})

	return nil
}

func (b *Builder) storeChunk(ctx context.Context, data []byte) (object.ID, error) {
	return source.StoreData(ctx, b.Writer, splitterOf(groupSize), data)
}
