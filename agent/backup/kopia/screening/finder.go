package screening

import (
	"context"
	"errors"
	"path"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
)

// finder looks up paths of the client in a snapshot. It keeps the last directory open, because the paths come folder by
// folder.
type finder struct {
	rep repo.Repository
	in  Side

	dir     string
	listing *tree.Listing // nil if the snapshot lacks dir
}

// find returns an item without an entry if the snapshot lacks the path.
func (f *finder) find(ctx context.Context, original string) (item Item, err error) {
	switch item.Path = f.in.pathOf(original); item.Path {
	case "":
		return item, nil
	case "/":
		return Item{f.in.Root, "/"}, nil
	}

	if dir := path.Dir(item.Path); dir != f.dir {
		if f.listing, err = f.open(ctx, dir); err != nil {
			f.dir = ""
			return item, err
		}
		f.dir = dir
	}

	if f.listing != nil {
		item.Entry, err = f.listing.Lookup(path.Base(item.Path))
	}

	return item, err
}

func (f *finder) open(ctx context.Context, dir string) (listing *tree.Listing, _ error) {
	e, err := tree.Find(ctx, f.rep, f.in.Root, dir)
	if errors.Is(err, backup.ErrNotFound) || err == nil && !isDir(e) {
		return listing, nil
	}
	if err != nil {
		return nil, err
	}

	return tree.Open(ctx, f.rep, e)
}
