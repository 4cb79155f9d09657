package backupapi

import (
	"context"
	"fmt"
	"hash/crc32"
	"sync"
	"time"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/bytesize"
)

// mountInterval is how often a mount's lease is renewed, and its reads are recorded.
const mountInterval = fsm.MountLease / 2

// Mount is a user's mount of a backup.
type Mount struct {
	// Name of the user
	User string `json:"user"`

	// Time at which it stops keeping the backup, unless it is renewed
	Until time.Time `json:"until"`
}

func showMounts(a *rest.API, b *fsm.Backup) (all []Mount) {
	for _, m := range b.LiveMounts(table.At(a.Now())) {
		_, user := fsm.SplitAuthor(m.By)
		all = append(all, Mount{user, m.RenewedAt.Add(fsm.MountLease).Time()})
	}
	return all
}

// endMounts ends the mounts of all users.
func endMounts(c *rest.Call) (Backup, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return Backup{}, err
	}

	return applyBackupCommand(c, &command.RecordDownload{
		ID:      b.ID,
		Form:    "all mounts ended",
		EndAll:  true,
		Counted: true,
	})
}

// mountReads counts what mounts have read from this manager. With a row for each file, one search in a
// mount would fill the audit trail.
type mountReads struct {
	mu     sync.Mutex
	counts map[mountKey]*readCount // since the last row
}

type mountKey struct{ backup, id, user string }

func (k mountKey) author() string { return "user:" + k.user }

// find returns the mount if the state has it.
func (k mountKey) find(c *rest.Call) *fsm.Mount {
	b, _ := c.View.Backups.Get(k.backup)
	return b.LiveMount(k.id, k.author(), table.At(c.Now()))
}

type readCount struct {
	files map[uint32]bool // by the checksum of the path
	bytes int64
	timer *time.Timer // records them if the mount has died, or has moved to another manager
}

// keep begins a mount, or renews it if that is due.
func (m *mountReads) keep(c *rest.Call) error {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return err
	}

	key := mountKey{b.ID, c.PathParam("mount"), c.User.Name}

	switch mount := key.find(c); {
	case mount == nil:
		return m.record(c, key, command.RecordDownload{Form: "mounted"})
	case c.Now().Sub(mount.RenewedAt.Time()) >= mountInterval:
		return m.record(c, key, command.RecordDownload{Form: "still mounted", Counted: true})
	}

	return nil
}

// end ends one of the user's own mounts.
func (m *mountReads) end(c *rest.Call) error {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return err
	}

	key := mountKey{b.ID, c.PathParam("mount"), c.User.Name}
	return m.record(c, key, command.RecordDownload{Form: "unmounted", Unmount: true, Counted: true})
}

// record changes a mount, and adds its reads to the row of the audit trail.
func (m *mountReads) record(c *rest.Call, key mountKey, cmd command.RecordDownload) error {
	reads := m.take(key)
	cmd.ID, cmd.Mount = key.backup, key.id
	cmd.Form += reads

	_, err := c.Apply(&cmd)
	if err != nil {
		recordReads(c.API, key, reads)
	}
	return err
}

// counter returns a function that counts the bytes of a file, or nil if the request names no live mount.
func (m *mountReads) counter(c *rest.Call, backup, path string) func(bytes int) {
	key := mountKey{backup, c.Query.Get("mount"), c.User.Name}
	if key.find(c) == nil {
		return nil
	}

	a, file := c.API, crc32.ChecksumIEEE([]byte(path))
	return func(bytes int) {
		m.mu.Lock()
		defer m.mu.Unlock()

		count := m.counts[key]
		if count == nil {
			count = &readCount{files: map[uint32]bool{}}
			count.timer = time.AfterFunc(mountInterval+5*time.Minute, func() { recordReads(a, key, m.take(key)) })
			m.counts[key] = count
		}

		count.files[file] = true
		count.bytes += int64(bytes)
	}
}

// take returns the counted reads as the end of a sentence, and forgets them.
func (m *mountReads) take(key mountKey) string {
	m.mu.Lock()
	defer m.mu.Unlock()

	count := m.counts[key]
	if count == nil {
		return ""
	}

	count.timer.Stop()
	delete(m.counts, key)
	return fmt.Sprintf("; read %s from %s", bytesize.Format(count.bytes), fsm.Plural(len(count.files), "file"))
}

// recordReads writes a row in the name of the cluster, because the user may have lost all rights.
func recordReads(a *rest.API, key mountKey, reads string) {
	if reads == "" {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), rest.CallTimeout)
	defer cancel()

	cmd := &command.RecordDownload{ID: key.backup, Form: "mounted by " + key.user + reads, Counted: true}
	if _, err := a.Cluster.Apply(ctx, "system:mount", cmd); err != nil {
		a.Logger.Warn("a download is not in the audit trail yet",
			"backup", key.backup, "detail", cmd.Form, "reason", err)
		a.RecordLater(rest.LateDownload{
			User:    key.user,
			Backup:  key.backup,
			What:    "mounted" + reads,
			Counted: true,
		})
	}
}
