package source

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"

	"bcm/agent/backup"
	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/fileclass"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// Source is an opened source with its excludes.
type Source struct {
	Key       string            // identifies the source if it has no task
	Paths     []string          // where its files belong on this host; none if the source is a command
	Links     fsm.ResolvedPaths // the paths that have led elsewhere
	Missing   []backup.Warning  // about paths that can't be read
	IsCommand bool              // the source is a command, so no unfinished backup can be continued

	sourcePaths []sourcePath
	entries     []fs.Entry // only for a command
	singleDir   bool       // the only path is a directory, which is the root of the snapshot
	excludes    *exclude.List
	planned     attributes.Coverage // as far as it is known before the source is read
	inspector   func() *Inspector
	reader      *reader
	findings    fsm.Omissions // of [Source.Examine]
}

// Options say how to read a source into a repository.
type Options struct {
	Previous        []*tree.Entry // roots of earlier snapshots with possibly the same files
	Full            bool          // read all files, including unchanged ones
	RecheckPercent  float64       // percentage of unchanged files that are read anyway
	CtimeResolution time.Duration // resolution of the change times of files
	HugeFolder      int           // number of entries above which a directory is read in batches
	TempDir         string        // for temporary files; empty for the system's directory

	Meter    *backup.Meter
	Warn     func(backup.Warning)
	Warnings func() ([]backup.Warning, int64) // returns the first warnings so far, and the number of all
	Stopping func() bool                      // reports whether to stop soon
	TestHook func()                           // called for each file and block, for tests

	// Only has the entries of an undo backup. It is nil for all other backups.
	Only *backup.Replaced

	// IsIntact reports whether the repository has all data of an object. It may be nil.
	IsIntact func(context.Context, object.ID) bool

	Divided       DividedBackup // nil unless the backup is divided
	IsPart        bool          // false for the join and for an undivided backup
	PartSummaries []PartSummary // only for the join
}

// Open opens the paths of a source, or prepares its command.
func Open(s fsm.Source, runner backup.Runner) (*Source, error) {
	if s.Is(fsm.CommandSource) {
		return openCommand(s, runner)
	}
	return openPaths(s, nil)
}

// OpenPart opens the paths of a source for a part of a divided backup. It skips the lookups that only
// the root of the whole backup needs. roots is the result of [Source.ExcludeRoots] on the backup's
// own node.
func OpenPart(s fsm.Source, roots []exclude.Root) (*Source, error) { return openPaths(s, &roots) }

// Begin prepares for reading the source once. It returns the root directory for kopia, and the
// writer with which kopia has to store it.
func (s *Source) Begin(
	ctx context.Context,
	w repo.RepositoryWriter,
	o Options,
) (fs.Directory, repo.RepositoryWriter, error) {
	root, err := s.root()
	if err != nil {
		return nil, nil, err
	}

	s.reader.begin(ctx, w, o)
	if s.IsCommand {
		s.reader.recordOutput(s.entries[0].Name(), fileclass.None)
	}

	virtual, ok := root.(*virtualDir)
	if ok && !o.IsPart {
		for _, e := range virtual.entries {
			if f, isFile := e.(*fileNode); isFile {
				f.limiter().acquire()
				f.noteDatabase() // no listing shows its log
				f.limiter().release()
			}
		}
	}

	if ok && o.Divided != nil {
		s.reader.narrowRoot(ctx, virtual)
	}

	return root, guardedRepository{s.reader.dirWriter}, nil
}

// FindMoved returns a directory into which unread files were moved during the backup.
// If there is one, the source has to be read again.
func (s *Source) FindMoved(ctx context.Context) (folder string, found bool) {
	return s.reader.findMoved(ctx)
}

// FileCounts returns how many files were stored, and how many were unchanged.
func (s *Source) FileCounts() (stored, unchanged int64) {
	return s.reader.storedFiles.Load(), s.reader.unchangedFiles.Load()
}

// Notes returns messages for the log of the run: directories that were left out on purpose, and
// what the command wrote to its standard error. If the whole source was read, they also name the
// excludes without effect.
func (s *Source) Notes(complete bool) []string {
	notes := slices.Concat(s.reader.notes, s.reader.skippedNotes(), s.reader.shareCounts.notes())
	if complete && s.excludes != nil {
		notes = append(notes, s.excludes.Notes()...)
	}

	for i, note := range notes {
		notes[i] = strings.ToValidUTF8(note, "\uFFFD")
	}

	return notes
}

// root returns the root of the snapshot, to be read once.
func (s *Source) root() (fs.Directory, error) {
	if s.IsCommand {
		return newVirtualRoot(s.entries), nil
	}

	var entries []fs.Entry
	for _, t := range s.sourcePaths {
		e, err := s.reader.entryAt(nil, t.fd, t.diskName, t.name)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", backup.ErrSource, err)
		}
		if dir, ok := e.(*dirNode); ok {
			dir.sourcePath = &t
		}

		entries = append(entries, e)
	}

	dir, ok := entries[0].(*dirNode)
	if ok && s.singleDir {
		dir.rel, s.reader.top = ".", dir
		return dir, nil
	}

	return newVirtualRoot(entries), nil
}

// Close closes the paths of the source.
func (s *Source) Close() {
	s.reader.closeSeen()
	for _, t := range s.sourcePaths {
		_ = t.fd.Close() // it was only read from
	}
}

// newVirtualRoot returns a directory with the given entries. Its time is that of the newest entry,
// so that it only changes when they do.
func newVirtualRoot(entries []fs.Entry) *virtualDir {
	f := &virtualDir{node{name: tree.VirtualRoot, mode: os.ModeDir | 0o755}, entries}
	for _, e := range entries {
		if e.ModTime().After(f.modified) {
			f.modified = e.ModTime()
		}
	}

	if f.modified.IsZero() {
		f.modified = time.Unix(0, 0)
	}

	return f
}

// MayBeRemote reports whether a part of the source may be on a share. Call it after [Source.LimitReads].
func (s *Source) MayBeRemote() bool { return s.reader.limits.hasRemote }

// Size counts the files of the source without reading them. It may run during the backup, with which
// it shares the limit of operations. given is the argument of [Open].
func (s *Source) Size(ctx context.Context, given fsm.Source) (files, bytes int64, err error) {
	limits := s.reader.limits
	limits.local.acquire()
	src, err := openPaths(given, nil)
	limits.local.release()

	if err != nil {
		return 0, 0, err
	}
	defer src.Close()

	src.reader.limits = limits
	root, err := src.root()
	if err != nil {
		return 0, 0, err
	}

	files, bytes = countFiles(ctx, root)
	return files, bytes, ctx.Err()
}

// countFiles counts the files below a directory, without links. It skips unreadable directories.
func countFiles(ctx context.Context, dir fs.Directory) (files, bytes int64) {
	defer dir.Close()
	_ = fs.IterateEntries(ctx, dir, func(ctx context.Context, e fs.Entry) error {
		if sub, ok := e.(fs.Directory); ok {
			f, n := countFiles(ctx, sub)
			files, bytes = files+f, bytes+n
		} else if _, isLink := e.(fs.Symlink); !isLink {
			files, bytes = files+1, bytes+e.Size()
		}

		return ctx.Err()
	})

	return files, bytes
}
