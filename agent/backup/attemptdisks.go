package backup

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"bcm/fsm"
	"bcm/internal/jsonfile"
)

// FileSystems has the file system of a folder, and of each mount below it, by their paths.
type FileSystems map[string]fsm.FileSystemID

// AttemptDisks keeps the attempts of a restore on the file systems of the first one. After a reboot, a disk may be
// missing, or another one may be mounted in its place. A nil value permits all file systems.
type AttemptDisks struct {
	file jsonfile.File[diskRecord]
}

type diskRecord struct {
	Places map[string]FileSystems `json:"places"`
}

// NewAttemptDisks returns the record of a restore in a directory, or nil if the node keeps no records.
func NewAttemptDisks(records, run string) *AttemptDisks {
	if records == "" {
		return nil
	}

	return &AttemptDisks{jsonfile.File[diskRecord]{
		Path:   filepath.Join(records, run+".disks.json"),
		Mode:   0o600,
		Format: 1,
	}}
}

// Pin records the file systems of the places that a restore is about to change. It returns an error if an earlier
// attempt has found others there.
func (a *AttemptDisks) Pin(places []string, identify func(place string) FileSystems) error {
	if a == nil {
		return nil
	}

	earlier, _ := a.file.Read() // the first attempt finds none
	record := diskRecord{Places: make(map[string]FileSystems)}
	maps.Copy(record.Places, earlier.Places)

	for _, place := range places {
		now := identify(place)
		if before, ok := earlier.Places[place]; !ok {
			record.Places[place] = now
		} else if at := before.firstChange(now); at != "" {
			return fmt.Errorf("%s is on another file system than when this restore began; "+
				"mount the right one, and start the restore again", at)
		}
	}

	// A full data disk must not stop a restore.
	_ = os.MkdirAll(filepath.Dir(a.file.Path), 0o700)
	_ = a.file.Write(record)
	return nil
}

// forget removes the record of a restore that has succeeded.
func (a *AttemptDisks) forget() {
	if a != nil {
		_ = os.Remove(a.file.Path) // otherwise, removeOldRecords does
	}
}

// firstChange returns a path at which a file system was mounted, unmounted or replaced, or "".
func (before FileSystems) firstChange(now FileSystems) string {
	both := maps.Clone(before)
	maps.Copy(both, now)

	for _, at := range slices.Sorted(maps.Keys(both)) {
		was, wasMounted := before[at]
		is, isMounted := now[at]
		if wasMounted != isMounted || is.IsOtherThan(was) {
			return at
		}
	}

	return ""
}
