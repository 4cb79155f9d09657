package mount

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/internal/backoff"
	"bcm/pki"
)

const (
	slowRequest    = 5 * time.Second
	outageLimit    = 5 * time.Minute // how long a read waits for the grid
	requestTimeout = 2 * time.Minute // leaves time for other managers after one that hangs
)

// session is the connection of a mount to the grid.
type session struct {
	ctx  context.Context //nolint:containedctx // downloads outlive the reads that start them
	app  *command.App
	grid *command.Grid
	id   string
	kept sync.Map // has the ids of the backups that were opened

	mu       sync.Mutex
	messages io.Writer
	saidAt   map[string]time.Time
}

func newSession(ctx context.Context, a *command.App, g *command.Grid, messages io.Writer) *session {
	return &session{
		ctx:      ctx,
		app:      a,
		grid:     g,
		id:       pki.NewID(),
		messages: messages,
		saidAt:   map[string]time.Time{},
	}
}

// openRoot returns the top folder, and a description of it. It reads the newest backup, so that a missing right
// refuses the mount.
func (s *session) openRoot(r request) (root fs.InodeEmbedder, what string, err error) {
	all := &catalogue{session: s, client: r.client, owners: map[string]string{}}
	if r.client != "" {
		if r.backup, err = all.newest(); err != nil {
			return nil, "", err
		}
	}

	usable := &client.GetBackupParams{Usable: new(true)}
	b, _, err := command.Decode[client.Backup](s.grid.API.GetBackup(s.ctx, r.backup, usable))
	if err == nil {
		err = s.keep(s.ctx, b.Id)
	}
	if err != nil {
		return nil, "", err
	}

	wider, err := s.grid.WithOtherManagers(s.ctx)
	if err != nil {
		return nil, "", err
	}

	s.grid, wider.RetryFor = wider, 0 // see [session.retry]
	s.app.FollowLogins(s.grid)
	if r.client != "" {
		return &catalogueDir{catalogue: all}, "the backups of " + format.Line(b.Client) + " are", nil
	}

	root, err = s.topFolder(s.ctx, b.Id)
	return root, fmt.Sprintf("backup %s of %s from %s is", b.Id, format.Line(b.Client), folderName(b)), err
}

// keep asks the grid to keep a backup. Managers without a leader can't promise that, but delete nothing either.
func (s *session) keep(ctx context.Context, backup string) error {
	_, err := command.Read(s.grid.API.KeepMount(ctx, backup, s.id, nil))
	if refusalStatus(err) != 0 {
		return err
	}
	if s.kept.Store(backup, true); err != nil {
		s.say("the grid has not promised to keep backup %s yet: %v", backup, err)
	}

	return nil
}

// use keeps a backup from its first use on.
func (s *session) use(ctx context.Context, backup string) error {
	if _, ok := s.kept.Load(backup); ok {
		return nil
	}
	return s.keep(ctx, backup)
}

// keepAlive renews the leases, and with them the user's session.
func (s *session) keepAlive() {
	for backoff.Sleep(s.ctx, time.Minute) == nil {
		for backup := range s.kept.Range {
			if err := s.keep(s.ctx, backup.(string)); command.IsLoggedOut(err) {
				s.say("can't renew the mount: %v", err) // a new login may follow
			} else if err != nil {
				s.kept.Delete(backup)
				s.say("the grid no longer keeps backup %s for this mount: %v", backup, err)
			}
		}
	}
}

func (s *session) close() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	for backup := range s.kept.Range {
		if _, err := command.Read(s.grid.API.EndMount(ctx, backup.(string), s.id, nil)); err != nil {
			s.say("backup %s counts as mounted for up to two more hours, or until bcm backup unmount: %v",
				backup, err)
		}
	}
}

// refusalStatus returns the HTTP status of an error that would occur again, and otherwise 0.
func refusalStatus(err error) int {
	r, ok := errors.AsType[*client.Refusal](err)
	if !ok || r.Status >= http.StatusInternalServerError || r.Status == http.StatusTooManyRequests {
		return 0
	}
	return r.Status
}

// retry repeats a request during an outage, and says why it waits or fails. A failure is never ENOENT, which
// programs would believe.
func (s *session) retry(caller context.Context, path string, try func(context.Context) error) syscall.Errno {
	for began, attempt := time.Now(), 0; ; attempt++ {
		err := s.tryOnce(caller, path, try)
		if refusal, ok := errors.AsType[*client.Refusal](err); ok { // the managers say the same
			err = refusal
		}

		switch status := refusalStatus(err); {
		case err == nil:
			return 0
		case s.ctx.Err() != nil:
			return syscall.EIO
		case status == http.StatusUnauthorized || status == http.StatusForbidden:
			s.say("can't read: %v", err)
			return syscall.EACCES
		case status != 0 || time.Since(began) > outageLimit:
			s.say("can't read %s: %v", path, err)
			return syscall.EIO
		case caller.Err() != nil:
			return syscall.EINTR
		case attempt == 0: // a broken download tells its cause only in the next answer
			continue
		}

		s.say("waiting for the grid: %v", err)
		if backoff.Sleep(caller, time.Second) != nil {
			return syscall.EINTR
		}
	}
}

// tryOnce reports a slow request. Only then can the caller interrupt it, because harmless signals look the same.
func (s *session) tryOnce(caller context.Context, path string, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(s.ctx, requestTimeout)
	defer cancel()

	interrupted := caller.Done()
	defer time.AfterFunc(slowRequest, func() {
		s.say("waiting for the grid to send %s", path)
		select {
		case <-interrupted:
			cancel()
		case <-ctx.Done():
		}
	}).Stop()

	return try(ctx)
}

// say prints a line, but the same one only once a minute.
func (s *session) say(text string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()

	line := format.Line(fmt.Sprintf(text, args...))
	maps.DeleteFunc(s.saidAt, func(_ string, at time.Time) bool { return time.Since(at) > time.Minute })
	if s.saidAt[line].IsZero() {
		s.saidAt[line] = time.Now()
		fmt.Fprintln(s.messages, line)
	}
}
