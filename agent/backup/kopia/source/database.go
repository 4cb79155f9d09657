package source

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// The files of a database server belong together, but a backup reads them one after the other. The copy can be
// damaged although no file changed while it was read. It is consistent if all stored files are still unchanged at
// the end of the backup.

// serverLayout describes the data folder of a database server.
type serverLayout struct {
	running string         // a file that exists until the server is shut down
	data    *regexp.Regexp // names of the files with tables and logs of changes; an idle server writes to others
	folders *regexp.Regexp // names of the folders that have such files
	log     string         // a folder without which the server doesn't start
}

var serverLayouts = map[fsm.OmissionKind]serverLayout{
	fsm.TornPostgreSQL: {
		running: "postmaster.pid",
		data:    regexp.MustCompile(`^([0-9A-F]+(\.\d+)?|pg_control)$`),
		folders: regexp.MustCompile(`^(base|global|pg_(wal|xlog|xact|tblspc)|\d+|PG_.*)$`),
		log:     "pg_wal",
	},
	fsm.TornMariaDB: {
		running: "ibtmp1",
		data:    regexp.MustCompile(`\.(ibd|frm|M[AY][DI])$|^(ibdata|ib_logfile|#ib_redo|undo_?|aria_log\.)\d+$`),
		folders: regexp.MustCompile(`^[^.]+$`),
	},
}

// serverCheck compares the stored files of one server with those on the disk.
type serverCheck struct {
	*examiner
	serverLayout
	folder  string   // in the snapshot
	parts   []string // original paths of the files and folders that links lead to
	changed bool
	divided bool // a part is read at another moment than the folder
}

// checkServer examines the data folder of a server.
func (x *examiner) checkServer(ctx context.Context, folder string, kind fsm.OmissionKind) {
	c := serverCheck{examiner: x, serverLayout: serverLayouts[kind], folder: folder}
	c.walk(ctx, folder, x.find(ctx, folder))

	// The walk has reported a dangling link, and old servers have another name for the log.
	log := path.Join(folder, c.log)
	if !hasStoredFiles(x.find(ctx, log)) && !isMissing(x.targetOf(log, c.log)) {
		c.follow(ctx, log, c.log) // it may be excluded, or on another file system
	}

	_, err := x.source.Inspector().Stat(path.Join(folder, c.running), 0)
	switch running := err == nil; {
	case c.changed:
		x.addTorn(folder, kind, "a database server wrote to this folder during the backup")
	case running && c.divided:
		x.addTorn(folder, kind, "this running database has files elsewhere, which are not read at the same moment")
	case running && x.isWritableCopy(folder):
		x.addTorn(folder, kind, noSnapshot)
	}
}

// walk compares a stored file, or the data in a stored folder, with the disk.
func (c *serverCheck) walk(ctx context.Context, at string, top *tree.Entry) {
	if top == nil {
		return
	}
	if top.Type != snapshot.EntryTypeDirectory {
		c.changed = c.changed || c.hasChanged(at, top)
		return
	}

	for e, err := range tree.Entries(ctx, c.rep, top) {
		if !c.succeeded(err) {
			return
		}

		isData, isFolder := c.data.MatchString(e.Name), c.folders.MatchString(e.Name)
		isLink := e.Type == snapshot.EntryTypeSymlink && (isData || isFolder)
		isInnoDBLink := e.Type == snapshot.EntryTypeFile && path.Ext(e.Name) == ".isl" && e.FileSize < unix.PathMax

		switch inner := path.Join(at, e.Name); {
		case isLink || isInnoDBLink:
			if to, err := tree.ReadLink(ctx, c.rep, e); c.succeeded(err) {
				c.follow(ctx, inner, strings.TrimSuffix(to, "\n"))
			}
		case isData, isFolder && e.Type == snapshot.EntryTypeDirectory:
			c.walk(ctx, inner, e)
		}
	}
}

func (c *serverCheck) hasChanged(at string, stored *tree.Entry) bool {
	now, err := c.source.Inspector().Stat(at, 0)
	modified := stored.Modified()

	return err != nil || int64(now.Size) != stored.FileSize ||
		now.Mtime.Sec != modified.Unix() || int(now.Mtime.Nsec) != modified.Nanosecond()
}

// follow examines the part of the database that a link leads to.
func (c *serverCheck) follow(ctx context.Context, link, to string) {
	target := c.targetOf(link, to)
	if slices.Contains(c.parts, target) {
		return
	}

	c.parts = append(c.parts, target)
	at, e := c.checkNeeded(ctx, c.folder, target)
	if e == nil {
		c.divided = c.divided || c.hasFiles(target, skipNothing)
		return
	}

	c.walk(ctx, at, e)
	if c.source.isCopy(c.folder) || c.source.isCopy(at) {
		c.divided = c.divided || c.deviceOf(c.folder) != c.deviceOf(at)
	}
}

func (c *serverCheck) deviceOf(at string) uint64 {
	st, _ := c.source.Inspector().Stat(at, 0) // walk notices a missing file
	return unix.Mkdev(st.Dev_major, st.Dev_minor)
}
