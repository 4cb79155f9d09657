package tree

import (
	"io"
	"slices"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
)

// Writing a huge directory takes longer than a cancelled backup may take, and each checkpoint would
// write it again. So an unfinished directory is a concatenation of objects, most of which earlier
// checkpoints have stored.

// piece is the text of consecutive batches in the repository.
type piece struct {
	batches []*batch
	parts   [2]object.ID // as in a batch; EmptyID for no text
}

// concatenate stores an unfinished directory and returns its ID.
func (d *directoryWriter) concatenate(b *Batches, batches []*batch, head, tail string) (object.ID, error) {
	pieces, err := d.storePieces(b, batches)
	if err != nil {
		return object.EmptyID, err
	}

	texts := map[string]object.ID{}
	for _, text := range []string{head, ",", tail} {
		texts[text], err = d.store(func(out io.Writer) error {
			_, err := io.WriteString(out, text)
			return err
		})
		if err != nil {
			return object.EmptyID, err
		}
	}

	ids := []object.ID{texts[head]}
	for part := range 2 {
		for _, p := range pieces {
			if p.parts[part] == object.EmptyID {
				continue
			}
			if len(ids) > 1 {
				ids = append(ids, texts[","])
			}

			ids = append(ids, p.parts[part])
		}
	}

	options := repo.ConcatenateOptions{Compressor: d.options.MetadataCompressor}
	return d.parent.ConcatenateObjects(d.ctx, append(ids, texts[tail]), options)
}

// storePieces returns pieces with all batches. It stores those that no earlier checkpoint has.
func (d *directoryWriter) storePieces(b *Batches, batches []*batch) ([]piece, error) {
	var pieces []piece
	for _, p := range b.pieces {
		if !slices.Equal(p.batches, batches[:min(len(p.batches), len(batches))]) {
			break
		}

		pieces = append(pieces, p)
		batches = batches[len(p.batches):]
	}

	finished := slices.IndexFunc(batches, func(b *batch) bool { return b.unfinished })
	if finished < 0 {
		finished = len(batches)
	}

	for _, group := range [][]*batch{batches[:finished], batches[finished:]} {
		if len(group) == 0 {
			continue
		}

		p, err := d.storePiece(b, group)
		if err != nil {
			return nil, err
		}

		pieces = append(pieces, p)
	}

	b.pieces = pieces
	return pieces, nil
}

func (d *directoryWriter) storePiece(b *Batches, batches []*batch) (p piece, err error) {
	p.batches = slices.Clone(batches)
	for part := range p.parts {
		texts := extents(batches, part)
		if len(texts) > 0 && err == nil {
			p.parts[part], err = d.store(func(out io.Writer) error { return b.copy(out, texts) })
		}
	}

	return p, err
}

// store stores a part of the text of a directory as an object of its own.
func (d *directoryWriter) store(write func(io.Writer) error) (object.ID, error) {
	out := d.parent.RepositoryWriter.NewObjectWriter(d.ctx, d.options)
	defer func() { _ = out.Close() }()

	if err := write(out); err != nil {
		return object.EmptyID, err
	}

	return out.Result()
}
