package screening

import (
	"cmp"
	"context"
	"hash/fnv"
	"path"
	"slices"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup/kopia/fileclass"
	"bcm/fsm"
)

const (
	// maxCounted limits the memory for the paths of encrypted files. Further ones may count twice.
	maxCounted = 2_000_000
	// minLaterWave is the size of a further wave below which it is chance. Caches yield a few pairs on some days, and
	// a month of these would look like an attack.
	minLaterWave = 10
	// minLostFolder is the size of a folder whose loss after an attack is no program's clean-up.
	minLostFolder = 3
)

// Screener compares a new snapshot with those of its baseline.
type Screener struct {
	Repository repo.DirectRepository
	Baseline   *fsm.Baseline
	Newest     Side

	// Load returns the snapshot of a backup of the baseline.
	Load func(ctx context.Context, backup string) (Side, error)
	// MayDifferFrom returns [Comparison.MayDiffer] for an older snapshot.
	MayDifferFrom func(older Side) func(dir string) bool
	// IsLeftOut reports whether the new snapshot lacks a path on purpose, or has reported it as unreadable.
	IsLeftOut func(inSnapshot string, isDir bool) bool
	MaxReads  int // see [Comparison]

	result  fsm.Screening
	counted map[uint64]bool // the hashes of the paths, and of the paths with their contents
}

// Screen returns the findings. A comparison that fails keeps its earlier result.
func (s *Screener) Screen(ctx context.Context) *fsm.Screening {
	s.result, s.counted = fsm.Screening{}, map[uint64]bool{}

	for _, good := range s.Baseline.Good {
		s.findWave(ctx, good)
	}
	for _, w := range s.Baseline.Waves {
		if s.Baseline.IsUnderAttack {
			s.findMissingOriginals(ctx, w)
		}
	}

	s.findShrunkenFolders(ctx)
	return &s.result
}

func (s *Screener) fail(err error) { s.result.Failure = cmp.Or(s.result.Failure, err.Error()) }

// compare returns a comparison of a backup with a snapshot.
func (s *Screener) compare(ctx context.Context, backup string, newer Side) (*Comparison, error) {
	older, err := s.Load(ctx, backup)
	if err != nil {
		return nil, err
	}

	s.result.ComparedFiles = max(s.result.ComparedFiles, fileCount(older.Root))
	s.result.ComparedBytes = max(s.result.ComparedBytes, byteCount(older.Root))

	return &Comparison{
		Repository: s.Repository,
		Older:      older,
		Newer:      newer,
		MaxReads:   s.MaxReads,
	}, nil
}

// findWave adds the files of a backup that are encrypted in the new snapshot.
func (s *Screener) findWave(ctx context.Context, good string) {
	t := tally{Wave: fsm.Wave{Good: good}}
	c, err := s.compare(ctx, good, s.Newest)
	if err == nil {
		c.MayDiffer = s.MayDifferFrom(c.Older)
		err = c.EachEncrypted(ctx, func(p Pair) { s.count(&t, c.Older, p) })
	}

	isKnown := slices.ContainsFunc(s.Baseline.Waves, func(w fsm.Wave) bool { return w.Good == good })
	mayBeChance := len(s.result.Waves) > 0 && !isKnown && !s.Baseline.IsUnderAttack && !s.result.LooksEncrypted()

	switch {
	case err != nil: // the wave makes the next backup try again
		s.fail(err)
		s.add(t)
	case t.versions >= minLaterWave, t.versions > 0 && !mayBeChance:
		s.add(t)
	}
}

// findMissingOriginals adds the files of an earlier wave whose successors have gone, but which have not come back.
func (s *Screener) findMissingOriginals(ctx context.Context, w fsm.Wave) {
	t := tally{Wave: fsm.Wave{Good: w.Good, Witness: w.Witness}}
	err := s.eachMissing(ctx, w, func(good Side, p Pair) { s.count(&t, good, p) })

	if err != nil {
		s.fail(err)
		t = tally{Wave: w, versions: w.Files}
	}
	if t.versions > 0 {
		s.add(t)
	}
}

func (s *Screener) eachMissing(ctx context.Context, w fsm.Wave, visit func(Side, Pair)) error {
	witness, err := s.Load(ctx, w.Witness)
	if err != nil {
		return err
	}

	c, err := s.compare(ctx, w.Good, witness)
	if err != nil {
		return err
	}

	var failure error
	now := &finder{rep: s.Repository, in: s.Newest}
	missing, hasSome := map[string]int{}, map[string]bool{} // by folder
	err = c.EachEncrypted(ctx, func(p Pair) {
		file, err := now.find(ctx, c.Older.displayPath(p.Older.Path))
		failure = cmp.Or(failure, err)

		if folder := path.Dir(p.Older.Path); isBack(p.Older, file) {
			hasSome[folder] = true
		} else if !isInDisposableFolder(p.Older.Path) {
			missing[folder]++
			visit(c.Older, p)
		}
	})

	for folder, files := range missing {
		s.result.LacksFolder = s.result.LacksFolder || files >= minLostFolder && !hasSome[folder]
	}

	return cmp.Or(err, failure)
}

// isBack reports whether a file is its original or an edited version of it, and not zeros or a ransom note.
func isBack(original, now Item) bool {
	if !isFile(now.Entry) {
		return false
	}

	before, after := original.Attributes.Class, now.Attributes.Class
	isAlike := after == before || before == fileclass.None && !after.IsOpaque()

	return now.ObjectID == original.ObjectID || isAlike && 2*now.FileSize >= original.FileSize
}

// tally is a wave that is being counted.
type tally struct {
	fsm.Wave
	versions int64 // the files of which no earlier wave has this content
	examples []fsm.EncryptedFile
}

func hashOf(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // it never fails

	return h.Sum64()
}

// count adds an encrypted file to a wave, unless an earlier wave has it.
func (s *Screener) count(t *tally, good Side, p Pair) {
	original := good.displayPath(p.Older.Path)
	key := hashOf(original)
	version := hashOf(original + "\x00" + p.Older.ObjectID.String())

	isCounted := s.counted[key]
	if !s.counted[version] {
		t.versions++
	}
	if len(s.counted) < maxCounted {
		s.counted[key], s.counted[version] = true, true
	}
	if isCounted {
		return
	}

	t.Files++
	t.Bytes += p.Older.FileSize
	t.Digest += key
	if len(t.examples) < fsm.MaxExamples {
		t.examples = append(t.examples, fsm.EncryptedFile{Path: original, Successor: p.Newer.Name})
	}
}

func (s *Screener) add(t tally) {
	s.result.Waves = append(s.result.Waves, t.Wave)
	s.result.Examples = append(s.result.Examples, t.examples...)
}

func (s *Screener) findShrunkenFolders(ctx context.Context) {
	c, err := s.compare(ctx, s.Baseline.Reference, s.Newest)
	if err == nil {
		s.result.Shrunken, err = c.shrunkenFolders(ctx, s.Baseline.Emptied, s.IsLeftOut)
	}
	if err == nil {
		s.result.IsCleanUp, err = c.isCleanUp(ctx)
	}
	if err != nil {
		s.fail(err)
	}
	if err != nil || len(s.result.Shrunken) > 0 {
		s.result.Reference = s.Baseline.Reference
	}
}
