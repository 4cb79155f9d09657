package source

import (
	"testing"

	"bcm/agent/backup/kopia/tree"
)

func TestSplitterFollowsTheKindOfData(t *testing.T) {
	const even, uneven = 1 << 30, 1<<30 + 17
	was := func(size int64, splitter string) []*tree.Entry {
		e := &tree.Entry{}
		e.FileSize, e.Attributes.Splitter = size, splitter
		return []*tree.Entry{e}
	}

	for name, c := range map[string]struct {
		size     int64
		versions []*tree.Entry
		want     string
	}{
		"shop.sql":                {uneven, nil, fineSplitter},
		"film.mkv":                {uneven, nil, ""},
		"a small file of blocks":  {1 << 20, nil, ""},
		"an image":                {even, nil, fineSplitter},
		"an image with a trailer": {uneven, was(even, fineSplitter), fineSplitter},
		"an image from before":    {even, was(even, ""), fineSplitter},
		"a log that has grown":    {2 * even, was(uneven, ""), ""},
	} {
		f := &fileNode{}
		f.diskName, f.size = name, c.size
		if got := splitterFor(f, c.versions, nil); got != c.want {
			t.Errorf("%s: got the splitter %q, want %q", name, got, c.want)
		}
	}
}
