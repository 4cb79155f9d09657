package restore

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"golang.org/x/sync/semaphore"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/target"
	"bcm/fsm"
	"bcm/internal/bytesize"
)

// demand is what a restore needs of one file system.
type demand struct {
	growth  int64 // bytes that stay in use; files that shrink don't count, because they may come last
	inodes  int64
	overlap int64 // bytes that are in use twice until their files are replaced
	largest int64 // the greatest overlap of one file
}

func (d *demand) add(other demand) {
	d.growth += other.growth
	d.inodes += other.inodes
	d.overlap += other.overlap
	d.largest = max(d.largest, other.largest)
}

// shortage says what a file system lacks, or returns "" if the files fit one after the other.
func (d *demand) shortage(room *target.Room) string {
	bytes, inodes := d.growth+d.largest, d.inodes+min(d.largest, 1)

	switch {
	case bytes > room.Bytes:
		return fmt.Sprintf("about %s in %s, which has %s free",
			bytesize.Format(bytes), room.Dir, bytesize.Format(room.Bytes))
	case inodes > room.Inodes:
		return fmt.Sprintf("%s in %s, which has %d free", fsm.Plural(int(inodes), "inode"), room.Dir, room.Inodes)
	}

	return ""
}

// checkRoom returns an error if the files don't fit into the target. It changes nothing there. Each survey costs
// more than the one before, and looks only at the file systems that still seem too small.
func (r *restorer) checkRoom(ctx context.Context, destinations []destination) error {
	rooms := target.NewRooms()
	fitting := map[*target.Room]*demand{}

	var shortages []string
	for _, precision := range []precision{byTotals, byFiles, byData} {
		s := newSurvey(r, rooms, precision, fitting)
		if err := s.run(ctx, destinations); err != nil {
			return err
		}

		shortages = nil
		for room, d := range s.demands {
			if text := d.shortage(room); text != "" {
				shortages = append(shortages, text)
			} else {
				fitting[room] = d
			}
		}

		if len(shortages) == 0 {
			r.limitReplacements(fitting)
			return nil
		}
	}

	slices.Sort(shortages)
	return fmt.Errorf("%w: %w: the restore needs %s; nothing was changed; make room or exclude paths, "+
		"or add --no-room-check if the files will fit",
		backup.ErrTarget, unix.ENOSPC, strings.Join(shortages, ", and "))
}

// limitReplacements sets r.spare if a file system can't hold all old files beside their replacements.
func (r *restorer) limitReplacements(demands map[*target.Room]*demand) {
	s := &spareRoom{bytes: math.MaxInt64, batch: &r.batch}
	for room, d := range demands {
		spare := (room.Bytes - max(d.growth, 0)) / 2 // the other half allows for errors of the estimate
		if d.overlap > spare {
			s.bytes, s.largest = min(s.bytes, spare+1), max(s.largest, d.largest)
		}
	}

	if s.bytes < math.MaxInt64 {
		s.free, r.spare = semaphore.NewWeighted(s.bytes), s
	}
}
