package tree

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sort"

	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/spill"
)

// chunksPerPage is how many entries of a list are decoded at once.
const chunksPerPage = 64

// ChunkList finds any offset of a large file at once. The list of an image of 1 TiB has 300 MB, so it stays in a
// temporary file as kopia has written it. The garbage collector closes that file. It is safe for concurrent use.
type ChunkList struct {
	file  spill.File
	pages []chunkPage
}

type chunkPage struct {
	start int64        // of its first chunk in the large file
	text  spill.Extent // entries in JSON, each after one byte: a comma, or the bracket of the list
}

// LoadChunkList copies a list of chunks to a temporary file in dir.
func (r *FileReader) LoadChunkList(ctx context.Context, id object.ID, dir string) (*ChunkList, error) {
	encoded := r.Open(ctx, id)
	defer encoded.Close()

	var readErr error
	l := &ChunkList{file: spill.File{Dir: dir}}
	_, err := l.file.Append(func(out *bufio.Writer) { readErr = l.copyEntries(out, bufio.NewReader(encoded)) })
	if readErr != nil {
		err = cmp.Or(encoded.err, fmt.Errorf("%w: read the list of chunks: %w", backup.ErrCorrupt, readErr))
	}
	if err != nil {
		l.file.Close()
		return nil, err
	}

	return l, nil
}

// copyEntries decodes only the first entry of each page. Entries have only numbers and IDs, so each brace ends one.
func (l *ChunkList) copyEntries(out *bufio.Writer, in *bufio.Reader) error {
	_, err := in.ReadSlice('[')
	if err := errors.Join(err, in.UnreadByte()); err != nil {
		return err
	}

	for i, offset := 0, int64(0); ; i++ {
		text, err := in.ReadSlice('}')
		if err != nil || text[0] == ']' {
			return err
		}

		if i%chunksPerPage == 0 {
			var first object.IndirectObjectEntry
			if err := json.Unmarshal(text[1:], &first); err != nil {
				return err
			}
			l.pages = append(l.pages, chunkPage{first.Start, spill.Extent{Offset: offset}})
		}

		_, _ = out.Write(text) // its owner reports the error
		l.pages[len(l.pages)-1].text.Length += int64(len(text))
		offset += int64(len(text))
	}
}

// pagesFrom returns the page with an offset, and all later ones.
func (l *ChunkList) pagesFrom(offset int64) []chunkPage {
	return l.pages[max(sort.Search(len(l.pages), func(i int) bool { return l.pages[i].start > offset })-1, 0):]
}

func (l *ChunkList) read(page chunkPage) (chunks []object.IndirectObjectEntry, err error) {
	text := bytes.Repeat([]byte{']'}, int(page.text.Length)+1)
	if _, err := io.ReadFull(l.file.Reader(page.text), text[:page.text.Length]); err != nil {
		return nil, err
	}

	text[0] = '['
	err = json.Unmarshal(text, &chunks)
	return chunks, err
}

// OpenList returns the content of the file with a list.
func (r *FileReader) OpenList(ctx context.Context, l *ChunkList) *File {
	f := &File{ctx: ctx, reader: r, list: l}
	f.pages = l.pages
	return f
}
