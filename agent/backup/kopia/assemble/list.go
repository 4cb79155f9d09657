package assemble

import (
	"bufio"
	"context"
	"encoding/json"
	"iter"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
)

// listWriter stores the list of a file's chunks as kopia does, but without holding it in memory. kopia's function
// for joining objects would also download each of them.
type listWriter struct {
	out    object.Writer
	text   *bufio.Writer // its Flush returns the errors of all writes
	count  int
	single object.ID // of a file that needs no list
}

func newListWriter(ctx context.Context, w repo.RepositoryWriter, emptyFile object.ID) *listWriter {
	options := source.FileOptions("")
	options.Prefix = "x"

	l := &listWriter{out: w.NewObjectWriter(ctx, options), single: emptyFile}
	l.text = bufio.NewWriter(l.out)
	_, _ = l.text.WriteString(`{"stream":"kopia:indirect","entries":[`)

	return l
}

func (l *listWriter) add(c chunk) {
	if l.count++; l.count > 1 {
		_ = l.text.WriteByte(',')
	}

	entry, _ := json.Marshal(c) // it has only numbers and an ID
	_, _ = l.text.Write(entry)
	l.single = c.Object
}

// finish returns the ID of the file.
func (l *listWriter) finish() (object.ID, error) {
	if l.count <= 1 {
		return l.single, nil
	}

	_, _ = l.text.WriteString("]}\n")
	if err := l.text.Flush(); err != nil {
		return object.EmptyID, err
	}

	list, err := l.out.Result()
	if err != nil {
		return list, err
	}

	return object.ParseID("I" + list.String())
}

func (l *listWriter) close() { _ = l.out.Close() }

// earlierChunks goes through the chunks of an image in the parent. It ends early if their list can't be read:
// the rest of the image is then read from the disk.
type earlierChunks struct {
	current chunk
	next    func() (chunk, bool)
	stop    func()
}

// openEarlier returns the chunks of the parent's file at a path, or none if it is not cut like the new one.
func (b *Builder) openEarlier(ctx context.Context, at string, now *tree.Entry) *earlierChunks {
	e := &earlierChunks{}
	e.next, e.stop = iter.Pull(func(yield func(chunk) bool) {
		if b.Parent == nil {
			return
		}

		old, err := tree.Find(ctx, b.Writer, b.Parent, at)
		if err != nil || old.FileSize != now.FileSize || !old.Attributes.IsCutLike(&now.Attributes) {
			return
		}
		if list, ok := old.ObjectID.IndexObjectID(); ok {
			_ = b.Files.EachChunk(ctx, list, yield)
		}
	})

	return e
}

// at returns the object with an offset, or the empty ID. The offsets must not decrease.
func (e *earlierChunks) at(offset int64) object.ID {
	for ok := true; ok && e.current.Start+e.current.Length <= offset; {
		e.current, ok = e.next()
	}
	return e.current.Object
}
