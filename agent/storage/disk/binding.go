package disk

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"bcm/agent"
	"bcm/agent/storage/backend"
)

// Binding ties a node to the directory of its store, so that it doesn't take the mount point of a
// missing disk for a store that has lost everything. Both have a file with the store's id.
type Binding struct {
	Dir     string // of the store
	DataDir string // of the node
	// WasStorage says that the node has run as a storage. Earlier versions recorded no id.
	WasStorage bool
}

// WrongDirError means that the directory of a store is not the one that its node has used.
type WrongDirError struct {
	Binding
	Problem string
}

func (e *WrongDirError) Error() string {
	return fmt.Sprintf("storage: %s %s. Is its disk mounted? Mount it, or correct storage.dir, and start again. "+
		"Only if the disk was replaced on purpose, confirm that before the next start: touch %s",
		e.Dir, e.Problem, e.ConfirmFile())
}

// ConfirmFile returns the file with which a person confirms another directory for one start.
func (b Binding) ConfirmFile() string { return filepath.Join(b.DataDir, "confirm-new-disk") }

func (b Binding) nodeFile() string  { return filepath.Join(b.DataDir, "storage-id") }
func (b Binding) storeFile() string { return filepath.Join(b.Dir, "id") }

// Check returns a [*WrongDirError] if the node has had another store, unless a person has confirmed the
// change. It changes nothing.
func (b Binding) Check() error {
	want, errNode := readID(b.nodeFile())
	got, errStore := readID(b.storeFile())
	for _, err := range []error{errNode, errStore} {
		if err != nil && !errors.Is(err, errDamagedID) {
			return err
		}
	}

	switch {
	case exists(b.ConfirmFile()), want == "" && !b.WasStorage, want != "" && got == want:
		return nil
	case !b.isStore():
		return &WrongDirError{b, "has no data, although this node has been a storage before"}
	case want != "" && errStore == nil: // with a damaged id, only the mark can show that it is another store
		return &WrongDirError{b, "has other data than this storage had at its last start"}
	}

	return nil
}

func (b Binding) isStore() bool {
	return exists(filepath.Join(b.Dir, "blobs")) || exists(filepath.Join(b.Dir, "ledger"))
}

// OwnerFile has the id of a store's node. By it, a recovery knows which lost node had the disk,
// and a new removable storage finds the disk that was prepared for it.
const OwnerFile = "node-id"

// IsNew reports whether the node has never opened a store.
func (b Binding) IsNew() bool { return !exists(b.nodeFile()) }

// IsUnused reports whether no storage has the directory.
func (b Binding) IsUnused() bool { return !b.isStore() && !exists(filepath.Join(b.Dir, OwnerFile)) }

// IsDiskOf reports whether the directory has the store of a node now. Either of two files shows that, because one may
// be damaged.
func (b Binding) IsDiskOf(node string) (bool, error) {
	owner, errOwner := readID(filepath.Join(b.Dir, OwnerFile))
	want, errNode := readID(b.nodeFile())
	got, errStore := readID(b.storeFile())
	if owner == node || want != "" && got == want {
		return true, nil
	}

	return false, cmp.Or(errOwner, errStore, errNode)
}

// RecordOwner writes the [OwnerFile].
func (b Binding) RecordOwner(node string) error {
	return agent.WriteFile(filepath.Join(b.Dir, OwnerFile), []byte(node+"\n"), 0o600)
}

// Record ties the node to the store, which must be open, and uses up a confirmation.
func (b Binding) Record() error {
	id, err := readID(b.storeFile())
	damaged := errors.Is(err, errDamagedID)
	if damaged && !exists(b.ConfirmFile()) {
		id, _ = readID(b.nodeFile()) // older images of the store have this id
	}
	if damaged || err == nil && id == "" {
		id = cmp.Or(id, rand.Text())
		err = agent.WriteFile(b.storeFile(), []byte(id+"\n"), 0o600)
	}
	if err == nil {
		err = agent.WriteFile(b.nodeFile(), []byte(id+"\n"), 0o600)
	}
	if err != nil {
		return err
	}

	return ignoreMissing(os.Remove(b.ConfirmFile()))
}

// errDamagedID means that the file with an id is unreadable or garbled.
var errDamagedID = errors.New("the id is damaged")

// readID returns the id in a file, "" if there is none.
func readID(path string) (string, error) {
	data, err := os.ReadFile(path)
	if isDamage(err) || !utf8.Valid(data) || slices.Contains(data, 0) {
		return "", errDamagedID
	}
	if ignoreMissing(err) != nil {
		return "", fmt.Errorf("storage: %w", err)
	}

	return strings.TrimSpace(string(data)), nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// ErrDirGone is wrapped when the directory of an open store is no longer at its path.
var ErrDirGone = errors.New("the storage's directory has disappeared")

// noteDir remembers which directory the store has opened.
func (s *Store) noteDir() (err error) {
	s.opened, err = os.Stat(s.tmpDir())
	return err
}

// checkDir returns an error if the store's disk was unmounted, or its directory moved or emptied. The
// blobs are not lost then, and nothing may be written in their place.
func (s *Store) checkDir() error {
	now, err := os.Stat(s.tmpDir())
	if err == nil && os.SameFile(now, s.opened) {
		return nil
	}

	return &backend.UnavailableError{Cause: errors.Join(fmt.Errorf("%w: %s", ErrDirGone, s.dir), ignoreMissing(err))}
}
