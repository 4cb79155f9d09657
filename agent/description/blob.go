package description

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/pki"
)

const maxSize = 64 << 10

// Store stores a sealed description in the client's namespace, unless it is there already.
func Store(ctx context.Context, c *blob.Client, sealed []byte) error {
	sum := sha256.Sum256(sealed)
	name := fmt.Sprintf("%s%x", blob.DescriptionPrefix, sum[:8])

	stored, err := c.Stat(ctx, name)
	if err == nil && stored.Sum == sum {
		return nil
	}

	_, err = c.Put(ctx, name, body(sealed), false)
	return err
}

// read returns the newest description of a repository that the key opens, or else the obstacle.
func read(ctx context.Context, c *blob.Client, key pki.Key, id string) (catalog.Description, catalog.Obstacle, error) {
	var all []blob.Info
	err := c.List(ctx, blob.DescriptionPrefix, func(info blob.Info) error {
		if info.Size <= maxSize {
			all = append(all, info)
		}
		return nil
	})
	if err != nil {
		return catalog.Description{}, "", err
	}

	slices.SortStableFunc(all, func(a, b blob.Info) int { return b.Created.Compare(a.Created) })
	obstacle := catalog.Undescribed

	for _, info := range all {
		var sealed []byte
		err := c.Fetch(ctx, info.Name, func(_ blob.Info, content io.Reader) (err error) {
			sealed, err = io.ReadAll(io.LimitReader(content, maxSize))
			return err
		})
		if errors.Is(err, blob.ErrMissing) || errors.Is(err, blob.ErrDamaged) {
			continue
		}
		if err != nil {
			return catalog.Description{}, "", err
		}

		var d catalog.Description
		plain, err := pki.Open(key, catalog.DescriptionContext(id), sealed)
		if err == nil && fsm.Decode(plain, &d) == nil {
			return d, "", nil
		}

		obstacle = catalog.Foreign
	}

	return catalog.Description{}, obstacle, nil
}

// body is a [blob.Body] in memory.
type body []byte

func (b body) Length() int         { return len(b) }
func (b body) Open() io.ReadCloser { return io.NopCloser(bytes.NewReader(b)) }
