package tree

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"bcm/agent/backup/kopia/provider"

	"github.com/kopia/kopia/repo"
)

// readDirectoryOnce reads a directory without repeating failed requests.
func readDirectoryOnce(ctx context.Context, rep repo.Repository, dir *Entry) (*Directory, error) {
	r, err := rep.OpenObject(ctx, dir.ObjectID)
	if err != nil {
		return nil, provider.ClassifyRead(err)
	}

	content, err := decode(r)
	if err == nil && content.Stream != StreamType {
		err = fmt.Errorf("%w: it has type %q", errNoDir, content.Stream)
	}
	if err := errors.Join(err, r.Close()); err != nil {
		return nil, fmt.Errorf("directory %s: %w", dir.Name, provider.ClassifyRead(err))
	}

	slices.SortFunc(content.Entries, func(a, b *Entry) int { return cmp.Compare(a.Name, b.Name) })
	return content, nil
}

// decode reads a directory entry by entry, because the text of a large one needs more memory than
// its entries.
func decode(r io.Reader) (*Directory, error) {
	content, decoder := &Directory{}, json.NewDecoder(r)
	if _, err := decoder.Token(); err != nil {
		return nil, err
	}

	for decoder.More() {
		field, err := decoder.Token()
		if err != nil {
			return nil, err
		}

		switch field {
		case "stream":
			err = decoder.Decode(&content.Stream)
		case "entries":
			err = content.decodeEntries(decoder)
		case "bcm":
			err = decoder.Decode(&content.Root)
			content.Root.DropRawACLs()
		default:
			err = decoder.Decode(&json.RawMessage{})
		}

		if err != nil {
			return nil, err
		}
	}

	_, err := decoder.Token()
	return content, err
}

func (d *Directory) decodeEntries(decoder *json.Decoder) error {
	start, err := decoder.Token()
	if err != nil || start == nil { // null: there are none
		return err
	}

	for decoder.More() {
		e := &Entry{}
		if err := decoder.Decode(e); err != nil {
			return err
		}

		e.Attributes.DropRawACLs()
		d.Entries = append(d.Entries, e)
	}

	_, err = decoder.Token()
	return err
}
