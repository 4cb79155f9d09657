package mount

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

const (
	listLifetime = 10 * time.Second // until new backups appear
	latest       = "latest"
	noTask       = "_no-task"
	imported     = "_imported"
)

// catalogue has the backups of a client.
type catalogue struct {
	session *session
	client  string

	mu     sync.Mutex
	tasks  map[string]map[string]string // ids of backups, by the names of their two folders
	owners map[string]string            // the first backup that had a path; a path never means another one
	last   string                       // id of the newest backup
	readAt time.Time
}

// folderName has no colon, which many programs take for the end of a host's name.
func folderName(b client.Backup) string {
	return cmp.Or(b.TakenAt, b.StartedAt, &b.CreatedAt).UTC().Format("2006-01-02T150405Z")
}

func (c *catalogue) newest() (string, error) {
	_, err := c.read(c.session.ctx)
	if err == nil && c.last == "" {
		err = fmt.Errorf("client %s has no backup that can be mounted; see bcm backup list", c.client)
	}
	return c.last, err
}

func (c *catalogue) read(ctx context.Context) (map[string]map[string]string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if time.Since(c.readAt) < listLifetime {
		return c.tasks, nil
	}

	p := client.ListBackupsParams{
		Client: &[]string{c.client},
		Status: &[]string{string(fsm.Succeeded), string(fsm.Warning)},
		Origin: &[]string{fsm.OriginCluster},
		Sort:   new("started_at"),
		Limit:  new(pageSize),
	}

	tasks, newest := map[string]map[string]string{}, map[string]client.Backup{}
	for {
		page, _, err := command.Decode[client.ListBackup](c.session.grid.API.ListBackups(ctx, &p))
		if err != nil {
			return nil, err
		}

		for _, b := range page.Items {
			c.add(tasks, b)
			newest[taskFolder(b)] = b
		}
		if p.Next = page.Next; format.Value(p.Next) == "" {
			c.tasks, c.readAt = tasks, time.Now()
			c.warn(newest)
			return tasks, nil
		}
	}
}

// warn says what is wrong with the newest backup of each task.
func (c *catalogue) warn(newest map[string]client.Backup) {
	for _, task := range slices.Sorted(maps.Keys(newest)) {
		b := newest[task]
		switch condition, text := command.ConditionOf(b), command.ConditionText(b); {
		case !mayBeLatest(condition):
			c.session.app.Warn(fmt.Sprintf("%s/%s passes over backup %s, which %s", task, latest, b.Id, text))
		case len(condition.Warnings()) > 0:
			c.session.app.Warn(fmt.Sprintf("the newest backup in %s %s", task, text))
		}
	}
}

// mayBeLatest is stricter than a restore, because the programs that follow [latest] see no warning. It allows
// incomplete backups, or else one unreadable file would leave [latest] behind for good.
func mayBeLatest(c fsm.Condition) bool {
	return c.Usable && !slices.ContainsFunc(c.Flags, func(flag string) bool { return flag != fsm.FlagIncomplete })
}

func taskFolder(b client.Backup) string {
	if b.TakenAt != nil {
		return imported
	}
	return cmp.Or(b.Task, noTask)
}

// add adds a backup that is newer than the others. For [latest], the map has the name of a folder. It stays
// while that exists, or else a copy could mix two backups.
func (c *catalogue) add(tasks map[string]map[string]string, b client.Backup) {
	task, condition := taskFolder(b), command.ConditionOf(b)
	isOutOfReach := condition.Has(fsm.FlagStranded) || condition.Has(fsm.FlagOffSite)
	if condition.Integrity == fsm.BackupLost || isOutOfReach { // a listing would wait for it
		return
	}
	if c.last = b.Id; tasks[task] == nil {
		tasks[task] = map[string]string{}
	}

	name := strings.Join(append([]string{folderName(b)}, condition.Warnings()...), "-")
	if c.owners[task+"/"+name] = cmp.Or(c.owners[task+"/"+name], b.Id); c.owners[task+"/"+name] != b.Id {
		name += "-" + b.Id
	}

	folders, before := tasks[task], c.tasks[task][latest]
	if mayBeLatest(condition) && folders[before] == "" {
		folders[latest] = name
	}
	folders[name] = b.Id
}

// catalogueDir is the folder of a client, or of one of its tasks.
type catalogueDir struct {
	fs.Inode
	fileSystem
	catalogue *catalogue
	task      string
}

var _ interface {
	fs.NodeGetattrer
	fs.NodeLookuper
	fs.NodeReaddirer
} = (*catalogueDir)(nil)

var catalogueAttr = fuse.Attr{Mode: syscall.S_IFDIR | 0o555, Nlink: 1, Mtime: uint64(time.Now().Unix())}

func (d *catalogueDir) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Attr = catalogueAttr
	return 0
}

func (d *catalogueDir) read(caller context.Context) (tasks map[string]map[string]string, errno syscall.Errno) {
	errno = d.catalogue.session.retry(caller, "the list of backups", func(ctx context.Context) (err error) {
		tasks, err = d.catalogue.read(ctx)
		return err
	})

	return tasks, errno
}

func (d *catalogueDir) Readdir(ctx context.Context) (fs.DirStream, syscall.Errno) {
	tasks, errno := d.read(ctx)
	names := maps.Keys(tasks)
	if d.task != "" {
		names = maps.Keys(tasks[d.task])
	}

	var entries []fuse.DirEntry
	for _, name := range slices.Sorted(names) {
		entries = append(entries, fuse.DirEntry{Name: name, Mode: syscall.S_IFDIR})
		if name == latest && d.task != "" {
			entries[len(entries)-1].Mode = syscall.S_IFLNK
		}
	}

	return fs.NewListDirStream(entries), errno
}

func (d *catalogueDir) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	tasks, errno := d.read(ctx)
	s, value := d.catalogue.session, tasks[d.task][name]
	out.SetEntryTimeout(listLifetime)

	switch {
	case errno != 0:
		return nil, errno
	case d.task == "" && tasks[name] != nil:
		out.Attr = catalogueAttr
		task := &catalogueDir{catalogue: d.catalogue, task: name}
		return d.NewInode(ctx, task, fs.StableAttr{Mode: syscall.S_IFDIR, Ino: inodeNumber(name)}), 0
	case value == "":
		return nil, syscall.ENOENT
	case name == latest:
		link := client.File{Path: "/" + value, ModifiedAt: time.Now()}
		link.Inode = &client.Inode{Mode: syscall.S_IFLNK | 0o777, Target: new([]byte(value))}
		return s.newNode(d.task, link).addTo(ctx, &d.Inode, out), 0
	}

	var top *node
	errno = s.retry(ctx, name, func(ctx context.Context) (err error) {
		top, err = s.topFolder(ctx, value)
		return err
	})
	if errno != 0 {
		return nil, errno
	}

	return top.addTo(ctx, &d.Inode, out), 0
}
