package target

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"bcm/internal/remove"
)

// planName is the file in a workspace that says which files belong to each part.
const planName = "plan"

// The removal of a workspace is tried several times. A reader that has just started may create a file in it
// meanwhile. And an SMB server only deletes a file when its clients have closed it, which they do late.
const (
	removeAttempts = 7
	firstPause     = 100 * time.Millisecond // it doubles each time
)

// ErrLeftBehind says that a workspace has ended, but its folder is still there.
var ErrLeftBehind = errors.New("the temporary folder can't be removed; you may delete it")

// Workspace is the private, temporary directory of a divided restore in its target. It has the plan,
// which also proves that a reader sees this target, and a file for each [Claim].
type Workspace struct {
	target *Target
	root   *os.Root
	since  time.Time // when the plan was written, by the clock of the file system
	owner  uint32    // of the plan
}

func (t *Target) workspaceName() string { return temporaryPrefix + t.WorkspaceID }

// Checksum identifies the content of a file in a workspace.
func Checksum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// CreateWorkspace creates a workspace with a plan. The caller must close it. [Target.RemoveWorkspace]
// must be called even after an error.
func (t *Target) CreateWorkspace(plan []byte) (*Workspace, error) {
	err := t.keepingTime(func() error { return t.root.Mkdir(t.workspaceName(), 0o700) })
	if err != nil {
		return nil, err
	}

	file, err := t.root.OpenFile(t.workspaceName()+"/"+planName, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	if err := writeAndClose(file, plan); err != nil {
		return nil, err
	}

	w, _, err := t.OpenWorkspace(Checksum(plan))
	return w, err
}

// OpenWorkspace opens a workspace and returns its plan, which must have a checksum. The caller must
// close the workspace.
func (t *Target) OpenWorkspace(checksum string) (w *Workspace, plan []byte, err error) {
	root, err := t.root.OpenRoot(t.workspaceName())
	if err != nil {
		return nil, nil, err
	}

	w = &Workspace{target: t, root: root}
	info, err := root.Lstat(planName)
	if err == nil {
		w.since, w.owner = changeTime(info), ownerOf(info)
		plan, err = w.Read(planName, checksum)
	}

	if err != nil {
		return nil, nil, errors.Join(err, root.Close())
	}

	return w, plan, nil
}

// Read returns the content of a file in the workspace, which must have a checksum.
func (w *Workspace) Read(name, checksum string) ([]byte, error) {
	data, err := w.root.ReadFile(name)
	if err == nil && Checksum(data) != checksum {
		err = errors.New("the file has other content")
	}

	return data, err
}

// Seal prevents further claims, and returns the names of the existing ones by part.
func (w *Workspace) Seal() (claims map[int][]string, err error) {
	if err := w.root.Remove(planName); err != nil {
		return nil, err
	}
	return w.claims()
}

func (w *Workspace) claims() (map[int][]string, error) {
	entries, err := fs.ReadDir(w.root.FS(), ".")
	claims := map[int][]string{}

	for _, e := range entries {
		number, _, _ := strings.Cut(e.Name(), "-")
		if part, err := strconv.Atoi(number); err == nil {
			claims[part] = append(claims[part], e.Name())
		}
	}

	return claims, err
}

// Close closes the workspace and leaves it in the target.
func (w *Workspace) Close() { _ = w.root.Close() } // closing a directory loses no data

// RemoveWorkspace removes a workspace if it exists, which ends all claims.
func (t *Target) RemoveWorkspace() (existed bool, err error) {
	name := t.workspaceName()
	if _, err := t.root.Lstat(name); err != nil {
		return false, nil //nolint:nilerr // no reader can use a workspace that this node can't see
	}

	for attempt := range removeAttempts {
		time.Sleep(firstPause * (1 << attempt / 2))
		if err = t.keepingTime(func() error { return remove.TreeIn(t.root, name) }); err == nil {
			return true, nil
		}
	}

	if errors.Is(err, syscall.ENOTEMPTY) || errors.Is(err, syscall.EBUSY) {
		return true, fmt.Errorf("%s: %w", name, ErrLeftBehind)
	}

	return true, fmt.Errorf("can't remove the temporary folder %s: %w", name, err)
}

// keepingTime changes the content of the target directory and sets its modification time back.
func (t *Target) keepingTime(change func() error) error {
	before, statErr := t.root.Stat(".")
	err := change()
	if statErr == nil {
		_ = t.root.Chtimes(".", time.Time{}, before.ModTime()) // only the owner may
	}

	return err
}

// writeAndClose writes a file so that other nodes can read it at once.
func writeAndClose(file *os.File, data []byte) error {
	_, err := file.Write(data)
	return errors.Join(err, file.Sync(), file.Close())
}

func changeTime(info os.FileInfo) time.Time {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(st.Ctim.Unix())
	}
	return time.Time{}
}

func ownerOf(info os.FileInfo) uint32 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return st.Uid
	}
	return 0
}
