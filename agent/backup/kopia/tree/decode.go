package tree

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
)

// decodeSorted reads a whole directory and sorts its entries by name.
func decodeSorted(r io.Reader) (*Directory, error) {
	content, err := decode(r)
	if err != nil {
		return nil, err
	}
	if content.Stream != StreamType {
		return nil, fmt.Errorf("%w: it has type %q", errNoDir, content.Stream)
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
