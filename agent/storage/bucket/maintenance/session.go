package maintenance

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// The object index/session holds a random text, and the index keeps a copy of it. The owner replaces the text
// when it takes over, and before it revives a deleted blob. A node whose index has another text therefore
// knows that its index is outdated.

const (
	sessionKey      = "index/session"
	maxSessionBytes = 100
)

// session is the object index/session as this process last saw it.
type session struct {
	mu      sync.Mutex // held while it is read or replaced
	text    string
	version string
}

// Rebuild fills the index from the bucket, which it only reads. It also brings an existing index up
// to date on a node that isn't the owner.
func (w *Worker) Rebuild(ctx context.Context) error {
	w.isCurrent.Store(false)
	if err := w.changeState(func(s *state) { s.CleanStop = false }); err != nil {
		return err
	}

	began := time.Now()
	c := &comparison{worker: w, catchUp: true, readOnly: true}
	if err := c.run(ctx); err != nil {
		return fmt.Errorf("rebuilding the index from the bucket: %w", err)
	}

	w.log.Info("index rebuilt from the bucket", "objects", w.objectCount(), "duration", time.Since(began))

	return w.changeState(func(s *state) { s.Complete = true })
}

// TakeOver makes sure that the index is current. A node calls it whenever it has become the owner,
// before it stores or deletes a blob. After a clean stop, it needs no listing.
func (w *Worker) TakeOver(ctx context.Context) error {
	w.hasTakenOver.Store(false)

	w.session.mu.Lock()
	defer w.session.mu.Unlock()

	if err := w.readSession(ctx); err != nil {
		return err
	}

	known, text := w.readState(), w.session.text
	outdated := text == "" || text != known.Session && text != known.PreviousSession

	if outdated || !w.isCurrent.Load() {
		if err := w.catchUp(ctx, outdated); err != nil {
			return fmt.Errorf("comparing the index with the bucket: %w", err)
		}
	}

	if err := w.replaceSession(ctx); err != nil {
		return err
	}

	w.hasTakenOver.Store(true)

	return nil
}

// catchUp adopts the objects that were stored without the knowledge of the index.
func (w *Worker) catchUp(ctx context.Context, outdated bool) error {
	w.isCurrent.Store(false)

	// The last uploads of an earlier process may still be on their way.
	watchedSince := w.client.Now().Add(w.fractionOfLockPeriod(10, 2*time.Second, time.Minute))

	c := &comparison{worker: w, catchUp: true, undelete: outdated}
	if err := c.run(ctx); err != nil {
		return err
	}

	if w.session.text == "" && w.objectCount() == 0 {
		watchedSince = time.Time{} // the bucket never had an owner
	}

	err := w.changeState(func(s *state) { s.WatchedSince, s.Complete = watchedSince, true })
	w.isCurrent.Store(err == nil)

	return err
}

// readSession reads index/session, and leaves the text empty if the object is missing or unreadable. That is
// no error, because anybody with write access can cause it. It only makes the takeover list the bucket.
func (w *Worker) readSession(ctx context.Context) error {
	text, object, err := w.client.ReadAll(ctx, sessionKey, "", maxSessionBytes)
	w.session.text, w.session.version = string(text), object.VersionID

	if isTemporary(ctx, err) {
		return err
	}

	return nil
}

// isTemporary reports whether an error is due to an outage or to the end of ctx, and so says nothing about the
// requested object.
func isTemporary(ctx context.Context, err error) bool {
	return err != nil && (s3.IsOutage(err) || ctx.Err() != nil)
}

// replaceSession makes all older index files outdated, such as one in a disk image of this machine. The caller
// holds the session's mutex.
func (w *Worker) replaceSession(ctx context.Context) error {
	text := rand.Text()
	err := w.changeState(func(s *state) {
		s.Session, s.PreviousSession = text, w.session.text
		s.CleanStop = false
	})
	if err != nil {
		return err
	}

	stored, err := w.client.Put(ctx, s3.NewUpload(sessionKey, []byte(text)))
	if err != nil {
		return err
	}

	if !isUnversioned(w.session.version) {
		_ = w.client.Delete(ctx, sessionKey, w.session.version) // the next index snapshot tries again
	}

	w.session.text, w.session.version = text, stored.VersionID

	return w.changeState(func(s *state) { s.PreviousSession = "" })
}

// PrepareRevival prepares a deleted object for being used again, and returns it with its object lock, extended
// if necessary. Without this call, a node with an older index file would later remove the object. The caller
// holds the mutex of the name.
func (w *Worker) PrepareRevival(ctx context.Context, o index.Object) (index.Object, error) {
	w.session.mu.Lock()
	err := w.replaceSession(ctx)
	w.session.mu.Unlock()

	needsLock := w.cfg.Mode != fsm.NoLock && index.NeedsLock(o.Name)
	if err != nil || !needsLock || o.LockedUntil.Sub(w.client.Now()) > w.cfg.Period/2 {
		return o, err
	}

	lock, err := w.extend(s3.WithAccount(ctx, o.Namespace), o.Key(), w.versionID(o), o.Mode)
	if err != nil {
		return o, err
	}

	return withLock(o, lock), nil
}
