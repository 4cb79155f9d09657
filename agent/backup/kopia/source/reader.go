package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/inflight"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/spill"
	"bcm/agent/backup/kopia/tree"
)

// reader reads a source and writes it to the repository. kopia walks the directories; reader
// decides which files are unchanged and stores the others.
type reader struct {
	Options
	source           *Source
	oneFileSystem    bool
	excludeSnapshots bool
	limits           *readLimits

	writer        repo.RepositoryWriter
	dirWriter     *tree.Writer              // writes the directories
	previousRoots previousVersions          // root entries of earlier snapshots
	emptyObject   func() (object.ID, error) // returns the ID of an empty object
	top           *dirNode                  // the root, unless it is virtual
	zeros         *zeroObjects
	fail          func(error) // ends the backup

	unchangedFiles, storedFiles atomic.Int64
	shareCounts                 shareCounts

	mu             sync.Mutex
	seenDirs       *spill.Sorter      // encoded values of seenDir
	listedInodes   *spill.Set         // inodes of all entries found in directories
	vanishedInodes map[inodeID]bool   // those that were gone when they were to be read
	linkSplitters  map[inodeID]string // of files with hard links
	began          time.Time
	notes          []string              // for the log of the run
	root           attributes.Attributes // of the root directory
	owners         attributes.Owners

	coverage attributes.Coverage
	parents  map[string]attributes.Parent

	skipped []SkippedFolder // directories whose content was left out
	clues   map[Clue]bool

	opaqueDirs map[string]bool // of all passes; see [Source.MayHaveReadOpaqueFile]
}

// begin prepares for reading into a repository.
func (s *reader) begin(ctx context.Context, w repo.RepositoryWriter, o Options) {
	s.Options, s.writer = o, w
	s.dirWriter = tree.NewWriter(w, s.rootAttributes)
	s.fail = provider.OperationOf(ctx).Fail
	s.closeSeen()
	s.seenDirs = spill.NewSorter(o.TempDir, o.spillBytes())
	s.listedInodes = spill.NewSet(o.TempDir, o.spillBytes())
	s.vanishedInodes = map[inodeID]bool{}
	s.linkSplitters = map[inodeID]string{}

	s.skipped, s.clues = nil, map[Clue]bool{}
	s.shareCounts = shareCounts{}
	for _, summary := range o.PartSummaries {
		s.addPartSummary(summary)
	}

	if s.began.IsZero() {
		s.began = time.Now()
	}

	s.unchangedFiles.Store(0)
	s.previousRoots = readPreviousVersions(ctx, w, o.Previous, o.HugeFolder)
	s.zeros = &zeroObjects{writer: w}
	s.emptyObject = sync.OnceValues(func() (object.ID, error) { return StoreData(ctx, w, "", nil) })
}

// onlyCounts reports whether the source is only listed to estimate its size, and nothing is stored.
func (s *reader) onlyCounts() bool { return s.writer == nil }

// enterDir prepares for reading a directory that was just opened, and has the state st.
func (s *reader) enterDir(d *dirNode, st *unix.Stat_t) {
	d.applyStat(st) // at a mount point, the properties of the mounted file system count
	d.publish()
	if d.parent != nil && st.Dev != d.parent.stat.Dev {
		d.remote = inflight.IsRemote(int(d.opened.Fd()))
	}

	if s.onlyCounts() {
		return
	}

	a, err := d.readAttributes(int(d.opened.Fd()))
	if err != nil {
		d.attributesFailed(d.rel, err)
	}

	s.TestHook()
	s.recordMount(d)
	a.Inode, a.ChangeTime = 0, 0
	a.IsPassage = s.Only != nil && s.Only.IsPassage(d.origin())
	if d.rel == "." {
		s.mu.Lock()
		s.root = a
		s.mu.Unlock()
		s.owners.Add(d.owner.UserID, d.owner.GroupID, a.Xattrs)
	} else {
		s.recordAttributes(&d.diskNode, a)
	}

	d.entryAttributes = s.dirWriter.AttributesOf(d.rel)
}

// leaveDir drops the data about a directory after it was stored.
func (s *reader) leaveDir(d *dirNode) {
	if d.entryAttributes != nil && s.Divided != nil {
		s.reportDir(d)
	}
	if d.entryAttributes != nil && d.rel != "." {
		s.dirWriter.Drop(d.rel)
	}
	if d.batches != nil {
		d.batches.Close()
	}

	d.previous.Close()
	d.previous, d.entryAttributes = nil, nil
}

// warn adds a warning about an entry that is in the backup.
func (s *reader) warn(path, reason string) { s.Warn(backup.Warning{Path: path, Reason: reason}) }

// addNotes adds lines to the log of the run.
func (s *reader) addNotes(lines []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notes = append(s.notes, lines...)
}

// fileEntry returns a file's directory entry. It stores the content unless an earlier snapshot
// contains it.
func (s *reader) fileEntry(ctx context.Context, f *fileNode) (*snapshot.DirEntry, error) {
	versions := s.previousEntries(&f.diskNode)
	earlier := s.findUnchanged(ctx, f, versions)

	var ranges *JoinedFile
	if s.Divided != nil {
		ranges = s.Divided.Joined(f.snapshotPath())
	}

	if earlier != nil && ranges == nil && !s.shouldRecheck() {
		s.unchangedFiles.Add(1)
		s.Meter.AddUnchanged(f.size)
		s.recordFile(f, s.unchangedAttributes(f, earlier))
		return dirEntry(&f.node, earlier.ObjectID, earlier.FileSize), nil
	}

	f.splitter = s.chooseSplitter(f, versions, earlier)
	if ranges == nil && s.postpone(f, earlier) {
		return nil, errPostponed
	}

	e, a, err := s.store(ctx, f, cmp.Or(ranges, earlierRanges(f, earlier)))
	if err == nil || !s.IsPart { // the join tries it again
		s.storedFiles.Add(1)
	}
	if err != nil {
		s.recordVanished(inodeOf(&f.stat))
		return nil, f.readError(err)
	}

	rechecked := earlier != nil && earlier.Attributes.ChangeTime == a.ChangeTime
	if rechecked && earlier.Attributes.IsCutLike(&a) && earlier.ObjectID != e.ObjectID {
		a.Silent = s.isSilentChange(f)
	}

	// The doubt lasts as long as the content, so that the retention keeps the last backup from before.
	isInDoubt := func(v *tree.Entry) bool { return v.Attributes.Silent && v.ObjectID == e.ObjectID }
	a.Silent = a.Silent || slices.ContainsFunc(versions, isInDoubt)

	s.Meter.AddDone(1, 0)
	s.noteClass(f.snapshotPath(), a.Class)
	s.recordFile(f, a)
	return e, nil
}

// hiddenChange begins the warnings about a file that looked unchanged, but wasn't.
const hiddenChange = "its content has changed, but its size and times have not: "

// isSilentChange reports whether no ordinary write explains such a file. On a server without change times, one does.
func (s *reader) isSilentChange(f *fileNode) bool {
	if f.lacksChangeTime() && !s.Full {
		s.warn(f.snapshotPath(), hiddenChange+"the server reports no change times, so run a backup with --level full")
	}

	return !f.lacksChangeTime()
}

// recordFile records the attributes of a regular file.
func (s *reader) recordFile(f *fileNode, a attributes.Attributes) {
	if a.Silent {
		s.Warn(backup.Warning{
			Path: f.snapshotPath(),
			Reason: hiddenChange + "unless a program writes to it through mmap, check the disk and the file system, " +
				"and restore the earlier version",
			Silent: true,
		})
	}
	if s.IsPart && f.parent != nil {
		s.Divided.SawFile(f.parent.rel, f.name, &f.stat)
	}

	for _, name := range a.Needs {
		s.addClue(Clue{Path: f.snapshotPath(), Needs: name})
	}

	if f.stat.Nlink > 1 { // the key of a hard link needs another lookup
		f.limiter().acquire()
		defer f.limiter().release()
	}

	s.recordAttributes(&f.diskNode, a)
}

// storeSpecial stores a pipe, socket or device.
func (s *reader) storeSpecial(n *specialNode) (*snapshot.DirEntry, error) {
	n.limiter().acquire()
	defer n.limiter().release()

	a := s.attributesByName(&n.diskNode)
	a.SpecialType = n.stat.Mode & unix.S_IFMT
	if a.SpecialType == unix.S_IFBLK || a.SpecialType == unix.S_IFCHR {
		a.Device = n.stat.Rdev
	}

	s.recordAttributes(&n.diskNode, a)
	s.Meter.AddDone(1, 0)
	id, err := s.emptyObject()

	return dirEntry(&n.node, id, 0), err
}

// pathThroughDir returns a path that leads through the open directory. The system calls for extended
// attributes don't accept a file descriptor and a name.
func (n *diskNode) pathThroughDir() string {
	return fmt.Sprintf("/proc/self/fd/%d/%s", n.fd.Fd(), n.diskName)
}

// attributesByName reads the attributes of a file that can't be opened.
func (s *reader) attributesByName(n *diskNode) attributes.Attributes {
	a, err := attributes.OfPath(n.pathThroughDir(), &n.stat)
	if err != nil {
		n.attributesFailed(n.snapshotPath(), err)
	}

	a.Inode, a.ChangeTime = 0, 0
	return a
}

// readAttributes returns the attributes of the node, which is open. On an error, it returns those that it
// could read.
func (n *diskNode) readAttributes(fd int) (attributes.Attributes, error) {
	a, err := attributes.OfFile(fd, &n.stat)
	if n.share().isSMB {
		err = cmp.Or(a.AddSMBACL(fd), err)
	}

	return a, err
}

// recordAttributes records the attributes of an entry until its directory is stored.
func (s *reader) recordAttributes(n *diskNode, a attributes.Attributes) {
	a.LinkKey = attributes.LinkKey(int(n.fd.Fd()), n.diskName, &n.stat, s.source.inspector().FileSystemNumber)
	s.owners.Add(n.owner.UserID, n.owner.GroupID, a.Xattrs)
	n.markStored(&a)
	if n.parent == nil {
		s.dirWriter.AttributesOf(".").Set(n.name, a)
	} else {
		n.parent.entryAttributes.Set(n.name, a)
	}
}

// dirEntry returns a directory entry in kopia's format.
func dirEntry(n *node, id object.ID, size int64) *snapshot.DirEntry {
	return &snapshot.DirEntry{
		Name:        n.name,
		Type:        snapshot.EntryTypeFile,
		Permissions: snapshot.Permissions(n.mode & fs.ModBits),
		FileSize:    size,
		ModTime:     fs.UTCTimestampFromTime(n.modified),
		UserID:      n.owner.UserID,
		GroupID:     n.owner.GroupID,
		ObjectID:    id,
	}
}
