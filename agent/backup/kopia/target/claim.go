package target

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

var (
	errOtherUser = errors.New("this node writes to the target as another user")
	// errSharedInode makes a reader leave a file to the run's own node; see mayShareInode.
	errSharedInode = errors.New("the existing file has several names")
)

// Claim is the right of a reader to write the files of a part. It is a file in the workspace, and
// ends when the next reader of the part or the run's own node removes it. So a reader that was given
// up, for example because its process was stopped, doesn't go on writing when it continues.
type Claim struct {
	// Name is the name of the file in the workspace.
	Name string
	// TakenOver says that another reader had begun the part.
	TakenOver bool

	workspace *os.Root
	interval  time.Duration

	mu      sync.Mutex
	checked time.Time
	err     error
}

// OpenExisting opens the directory of a restore for a reader. Unlike [Open], it creates nothing.
func OpenExisting(t backup.Target, owners *attributes.LocalOwners, o *Omissions) (*Target, error) {
	out, err := newTarget(t, owners, o)
	if err != nil {
		return nil, err
	}
	return out, out.open(t.Run)
}

// Claim claims a part and ends the claims of earlier readers. From then on, the target checks the
// claim before it changes anything, unless it has done so within the interval. If the claim was
// taken over, the caller must wait for that interval before it writes.
func (w *Workspace) Claim(part int, interval time.Duration) (*Claim, error) {
	c := &Claim{
		Name:      fmt.Sprintf("%d-%016x", part, rand.Uint64()),
		workspace: w.root,
		interval:  interval,
	}
	if err := w.createClaim(c.Name); err != nil {
		return nil, errors.Join(err, ignoreMissing(w.root.Remove(c.Name)))
	}

	claims, err := w.claims()
	if err != nil {
		return nil, err
	}

	if !slices.Contains(claims[part], c.Name) {
		return nil, errors.New("another node has taken the part over")
	}

	for _, name := range claims[part] {
		if name == c.Name {
			continue
		}
		if err := ignoreMissing(w.root.Remove(name)); err != nil {
			return nil, err
		}

		c.TakenOver = true
	}

	w.target.claim = c
	if c.TakenOver {
		w.Resume()
	}

	return c, nil
}

// createClaim creates the file of a claim, and then checks that the workspace isn't sealed. In this
// order, either the claim fails or [Workspace.Seal] sees it.
func (w *Workspace) createClaim(name string) error {
	file, err := w.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	info, err := file.Stat()
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	if ownerOf(info) != w.owner {
		return errOtherUser
	}

	return checkExists(w.root, planName)
}

// checkExists opens a file, because network file systems answer other calls from their caches.
func checkExists(root *os.Root, name string) error {
	file, err := root.Open(name)
	if err != nil {
		return err
	}
	return file.Close()
}

// Check returns [backup.ErrOtherFiles] if the claim has ended. A nil claim never ends.
func (c *Claim) Check() error {
	if c == nil {
		return nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	// The monotonic clock stands still while a machine is suspended, and the wall clock may be set back.
	now := time.Now()
	age := max(now.Sub(c.checked), now.Round(0).Sub(c.checked))
	if c.err == nil && age >= c.interval {
		c.err = claimError(checkExists(c.workspace, c.Name))
		c.checked = now
	}

	return c.err
}

func claimError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: another node has taken the part over, or the target is gone: %w", backup.ErrOtherFiles, err)
}

// Report writes the result of the part into the file of the claim. It fails if the claim has ended.
func (c *Claim) Report(data []byte) error {
	if err := c.Check(); err != nil {
		return err
	}

	file, err := c.workspace.OpenFile(c.Name, os.O_WRONLY, 0)
	if err != nil {
		return claimError(err)
	}

	return targetError(writeAndClose(file, data))
}

// mayShareInode reports whether claimInode may have to decide about an existing file. Its other
// names may be in other parts, so only the run's own node can.
func (t *Target) mayShareInode(f *File, existing os.FileInfo) bool {
	st, ok := existing.Sys().(*syscall.Stat_t)
	if !ok || st.Nlink < 2 || existing.IsDir() {
		return false
	}

	return t.overwrite == fsm.Always && t.sameAttributes(f, existing)
}

// IsNew reports whether a directory had no entries before this restore and keeps other users out.
func (t *Target) IsNew(d Dir) bool {
	return d.New || d.Path == "." && t.wasEmpty && d.Finish == finishAll
}
