package cut

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"
)

// Limits that keep a survey short compared with the backup.
const (
	maxSurveyTime = 2 * time.Minute
	// batchSize is how many folders are listed at once, which takes hardly longer than listing one.
	batchSize = 32
	// enoughListed is after how many folders a survey ends if it has seen each depth. It doesn't grow with
	// the source, because all readers wait for the survey. Parts that turn out too large are split later.
	enoughListed = 64
	maxDepth     = 32
	// maxKept is how many files, and how many subfolders, are kept of one folder.
	maxKept      = 4096
	maxKeptInAll = 500_000
)

// Survey estimates the sizes of a source by listing some of its folders.
type Survey struct {
	Range Range

	// List calls found for each entry of a folder until that returns false. An unreadable folder is
	// empty.
	List func(folder string, found func(name string, isFolder bool) bool)
	// Each calls work for the numbers from 0 to n-1, several at once.
	Each func(n int, work func(i int))

	root    *entry
	levels  []*level
	listed  int
	kept    int
	files   []string
	average int64 // bytes of a file
	random  *rand.Rand
}

// entry is a file or folder that the survey has found.
type entry struct {
	name, path string
	isFolder   bool
	count      int64 // 1, or more if it stands for entries of a large folder that weren't kept
	listed     bool
	children   []*entry
}

// level describes the folders of one depth.
type level struct {
	waiting                []*entry
	listed, files, folders float64 // listed folders, and the entries in them
}

// Run lists the uppermost folders, and a sample of those below.
func (s *Survey) Run(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxSurveyTime)
	defer cancel()

	s.random = rand.New(rand.NewPCG(1, 1))
	s.root = &entry{
		path:     ".",
		isFolder: true,
		count:    1,
	}
	s.levels = []*level{{waiting: []*entry{s.root}}}

	for ctx.Err() == nil {
		batch, depths := s.nextBatch()
		if len(batch) == 0 {
			return
		}

		s.Each(len(batch), func(i int) { s.list(ctx, batch[i]) })
		for i, folder := range batch {
			s.record(folder, depths[i])
		}
	}
}

// nextBatch returns the folders to list next, and their depths. It first picks folders of a new depth, from
// which the others are estimated, and then those nearest to the root. It returns none when the survey is done.
func (s *Survey) nextBatch() (batch []*entry, depths []int) {
	take := func(depth int) {
		for _, folder := range s.levels[depth].takeEvenly(batchSize-len(batch), s.random) {
			batch, depths = append(batch, folder), append(depths, depth)
		}
	}

	if deepest := len(s.levels) - 1; s.levels[deepest].listed == 0 {
		take(deepest)
	} else if s.listed >= enoughListed || s.kept > maxKeptInAll {
		return nil, nil
	}

	for depth := range s.levels {
		take(depth)
	}

	return batch, depths
}

// takeEvenly removes up to n waiting folders, one from each of n equal stretches. So the survey reaches the
// bottom in all regions of the tree.
func (l *level) takeEvenly(n int, r *rand.Rand) (taken []*entry) {
	all := len(l.waiting)
	n = min(n, all)

	for i := range n {
		from, to := i*all/n, (i+1)*all/n
		chosen := from + r.IntN(to-from)
		taken, l.waiting[chosen] = append(taken, l.waiting[chosen]), nil
	}

	l.waiting = slices.DeleteFunc(l.waiting, func(e *entry) bool { return e == nil })
	return taken
}

// list reads the names of a folder.
func (s *Survey) list(ctx context.Context, folder *entry) {
	var files, folders sample
	s.List(folder.path, func(name string, isFolder bool) bool {
		e := &entry{
			name:     name,
			path:     Join(folder.path, name),
			isFolder: isFolder,
		}

		switch {
		case !s.Range.Overlaps(e.path):
		case isFolder:
			folders.add(e)
		default:
			files.add(e)
		}

		return ctx.Err() == nil
	})

	folder.listed = true
	folder.children = slices.Concat(files.all(), folders.all())
	slices.SortFunc(folder.children, func(a, b *entry) int { return cmp.Compare(a.name, b.name) })
}

// record adds a listed folder to the statistics, and its subfolders to those that wait.
func (s *Survey) record(folder *entry, depth int) {
	s.listed++
	s.kept += len(folder.children)
	l := s.levels[depth]
	l.listed++

	for _, e := range folder.children {
		if !e.isFolder {
			l.files += float64(e.count)
			s.files = append(s.files, e.path)
			continue
		}

		l.folders += float64(e.count)
		if depth+1 == len(s.levels) && depth < maxDepth {
			s.levels = append(s.levels, &level{})
		}
		if depth+1 < len(s.levels) {
			s.levels[depth+1].waiting = append(s.levels[depth+1].waiting, e)
		}
	}
}

// estimate returns how many files and folders an average folder of a depth contains in all.
func (s *Survey) estimate(depth int) (files, folders float64) {
	if depth >= len(s.levels) || s.levels[depth].listed == 0 {
		return 1, 0
	}

	l := s.levels[depth]
	filesBelow, foldersBelow := s.estimate(depth + 1)
	return (l.files + l.folders*filesBelow) / l.listed, l.folders * (1 + foldersBelow) / l.listed
}

// Sample returns the paths of up to n files, chosen at random. If there are none, it returns those
// of the upper folders.
func (s *Survey) Sample(n int) []string {
	paths := s.files
	if len(paths) == 0 {
		for _, e := range s.root.children {
			paths = append(paths, e.path)
		}
	}

	s.random.Shuffle(len(paths), func(i, j int) { paths[i], paths[j] = paths[j], paths[i] })
	return paths[:min(n, len(paths))]
}

// Tree returns the estimated tree. fileBytes is the average size of a file. readAll says that no
// file is unchanged.
func (s *Survey) Tree(fileBytes int64, readAll bool) Item {
	s.average = fileBytes
	return s.item(s.root, 0, readAll)
}

func (s *Survey) item(e *entry, depth int, readAll bool) Item {
	item := Item{Name: e.name}
	if !e.listed || e.count > 1 {
		files, folders := 1.0, 0.0
		if e.isFolder {
			files, folders = s.estimate(depth)
			folders++
		}

		item.Files = int64(files * float64(e.count))
		item.Bytes = item.Files * s.average
		item.Cost = costOf(item.Files, int64(folders)*e.count, item.Bytes, readAll)
		return item
	}

	if len(e.children) == 0 {
		item.Cost = folderCost
		return item
	}

	children := make([]Item, len(e.children))
	for i, child := range e.children {
		children[i] = s.item(child, depth+1, readAll)
	}

	s.estimateBySiblings(e.children, children)
	return Folder(e.name, children)
}

// estimateBySiblings gives the folders that weren't listed the average size of those beside them that were.
// That is closer than the average of their depth, because the regions of a tree differ.
func (s *Survey) estimateBySiblings(entries []*entry, items []Item) {
	var sum Size
	var listed int64
	for i, e := range entries {
		if e.listed && e.count == 1 && s.Range.Contains(e.path) {
			sum.add(items[i].Size)
			listed++
		}
	}

	for i, e := range entries {
		if e.isFolder && !e.listed && listed > 0 {
			items[i].Size = Size{sum.Files / listed, sum.Bytes / listed, sum.Cost / listed}
		}
	}
}

// sample keeps the entries of a folder. Beyond maxKept, it keeps only every second one, then every fourth,
// and so on.
type sample struct {
	kept  []*entry
	seen  int64
	shift int // one in 1<<shift entries is kept
}

func (s *sample) add(e *entry) {
	if s.seen%(1<<s.shift) == 0 {
		s.kept = append(s.kept, e)
	}
	s.seen++

	if len(s.kept) > maxKept {
		for i := 0; i < len(s.kept); i += 2 {
			s.kept[i/2] = s.kept[i]
		}

		s.kept = s.kept[:(len(s.kept)+1)/2]
		s.shift++
	}
}

func (s *sample) all() []*entry {
	for _, e := range s.kept {
		e.count = 1 << s.shift
	}
	return s.kept
}
