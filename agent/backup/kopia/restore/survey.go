package restore

import (
	"context"
	"io"
	"path"
	"sync"

	"golang.org/x/sync/errgroup"

	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/panics"
)

// precision is how closely a survey looks.
type precision int

const (
	byTotals precision = iota // takes the totals of directories, as if all files were new
	byFiles                   // also considers excludes, hard links and the existing files
	byData                    // also considers holes and compression
)

// survey finds out how much room a restore needs. It skips the entries that it can't read, because the restore
// will report them.
type survey struct {
	r         *restorer
	rooms     *target.Rooms
	precision precision
	fitting   map[*target.Room]*demand // need no further look
	sizes     sizeEstimator
	walkers   errgroup.Group
	linked    sync.Map // has a linkedKey for each counted file with several names

	mu      sync.Mutex
	demands map[*target.Room]*demand
}

type linkedKey struct {
	room     *target.Room
	identity string
}

func newSurvey(r *restorer, rooms *target.Rooms, p precision, fitting map[*target.Room]*demand) *survey {
	s := &survey{
		r:         r,
		rooms:     rooms,
		precision: p,
		fitting:   fitting,
		sizes:     sizeEstimator{rep: r.rep, reader: r.fileReader},
		demands:   map[*target.Room]*demand{},
	}
	s.walkers.SetLimit(remoteWalkers)

	return s
}

func (s *survey) run(ctx context.Context, destinations []destination) error {
	for _, dest := range destinations {
		if err := s.visitTarget(ctx, s.r.followSourceLink(dest)); err != nil {
			return err
		}
	}

	s.r.meter.ResetDone()
	return context.Cause(ctx)
}

func (s *survey) visitTarget(ctx context.Context, dest destination) error {
	dest.target.DryRun = true
	out, err := s.r.openTarget(dest)
	if err != nil {
		return nil //nolint:nilerr // the restore reports it
	}
	defer func() { _ = out.Close() }() // it was only read from

	j, room := job{entry: dest.selection.Entry, dest: out, rel: "."}, s.rooms.Of(out, ".")
	if j.entry.Mode().IsDir() {
		s.visitDir(ctx, dest.selection, j, room)
	} else if j.rel, err = dest.fileName(); err == nil {
		s.countLeftovers(out, ".", room)
		s.visitFile(ctx, j, room)
	}

	return s.walkers.Wait()
}

func (s *survey) visitDir(ctx context.Context, p *tree.Selection, dir job, room *target.Room) {
	files, others, bytes := p.Size()
	if files+others > 1 && dir.dest.IsMountPoint(dir.rel) {
		room = s.rooms.Of(dir.dest, dir.rel)
	}

	if !s.looksInto(room) && !dir.dest.HasMountsBelow(dir.rel) {
		s.count(room, demand{growth: bytes + (files+others)*target.BlockSize, inodes: files + others})
		return
	}

	found, err := dir.dest.MakeDir(s.r.targetFile(dir, ""), p.Whole())
	switch {
	case err != nil:
		return
	case found.New:
		s.count(room, demand{growth: room.DirSize, inodes: 1})
	case files+others > 1:
		s.countLeftovers(dir.dest, found.Path, room)
	}

	for child, err := range p.ChildrenFrom(ctx, s.r.rep, "") {
		if err != nil || ctx.Err() != nil {
			return
		}

		if name, err := checkedName(child.Entry.Name, ""); err == nil {
			s.visit(ctx, child, room, job{
				entry:    child.Entry,
				dest:     dir.dest,
				rel:      path.Join(found.Path, name),
				inNewDir: found.New,
			})
		}
	}
}

// visit counts a file, or walks a directory. Another goroutine may do the walking.
func (s *survey) visit(ctx context.Context, p *tree.Selection, room *target.Room, j job) {
	s.r.meter.AddDone(1, 0)
	if !j.entry.Mode().IsDir() {
		s.visitFile(ctx, j, room)
		return
	}

	started := s.walkers.TryGo(func() (err error) {
		defer panics.Recover(func(panicked error) { err = panicked })

		s.visitDir(ctx, p, j, room)
		return nil
	})
	if !started {
		s.visitDir(ctx, p, j, room)
	}
}

func (s *survey) visitFile(ctx context.Context, j job, room *target.Room) {
	size := room.SizeOnDisk(j.dataSize())
	if !s.looksInto(room) {
		s.count(room, demand{growth: size, inodes: 1})
		return
	}

	// A file that only differs in its content keeps its size. So it is worth reading only if it can't exist twice.
	f := s.r.targetFile(j, "")
	f.FirstLink = j.entry.LinkIdentity()
	fitsTwice := size <= room.Bytes
	if fitsTwice || s.precision == byFiles {
		f.HasContent = func(io.ReadSeeker) bool {
			s.count(room, demand{overlap: size})
			return fitsTwice
		}
	}

	kind, _, err := j.dest.Decide(ctx, f)
	if err != nil || kind == fsm.SkippedFile || s.isFurtherName(f, room) || kind == fsm.SameFile {
		return
	}
	if s.precision == byData && size > 0 {
		size = s.sizes.onDisk(ctx, j.entry, room)
	}

	d := demand{growth: size, inodes: 1}
	if freed, ok := j.dest.RoomOfReplaced(f); ok {
		overlap := min(size, freed)
		d = demand{growth: size - overlap, overlap: overlap, largest: overlap}
	}

	s.count(room, d)
}

func (s *survey) looksInto(room *target.Room) bool {
	return s.precision > byTotals && s.fitting[room] == nil
}

// isFurtherName reports whether another name of the file was already seen on a file system.
func (s *survey) isFurtherName(f *target.File, room *target.Room) (seen bool) {
	if f.FirstLink != "" {
		_, seen = s.linked.LoadOrStore(linkedKey{room, f.FirstLink}, true)
	}
	return seen
}

// countLeftovers credits the temporary files of an interrupted restore, which this one removes.
func (s *survey) countLeftovers(out *target.Target, dir string, room *target.Room) {
	if s.looksInto(room) {
		bytes, inodes := out.RoomOfLeftovers(dir)
		s.count(room, demand{growth: -bytes, inodes: -inodes})
	}
}

func (s *survey) count(room *target.Room, d demand) {
	if s.fitting[room] != nil {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.demands[room] == nil {
		s.demands[room] = &demand{}
	}
	s.demands[room].add(d)
}
