package source

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path"
	"regexp"
	"slices"

	"github.com/kopia/kopia/repo"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// Causes of torn copies that several kinds of data share.
const (
	writtenTo  = "a program wrote to it during the backup"
	noSnapshot = "this database was in use, and the path that was read is no read-only snapshot"
)

var tornAdvice = map[fsm.OmissionKind]string{
	fsm.TornSQLite:     "back up a dump, as in the recipe for SQLite",
	fsm.TornPostgreSQL: "back up a dump, as in the recipe for PostgreSQL",
	fsm.TornMariaDB:    "back up a dump, as in the recipe for MariaDB",
	fsm.TornFile:       "stop the program during the backup, or use the recipe for snapshots",
}

// dispensablePath matches the folders in which systems and desktops keep logs, caches and indexes. Their databases
// are always in use, and their programs repair or rebuild them.
var dispensablePath = regexp.MustCompile(`/(` +
	`var/(log|cache)|` +
	`(var/lib|usr/lib/sysimage)/(apt|dpkg|rpm|dnf|libdnf5|yum|PackageKit|snapd|flatpak|command-not-found|` +
	`systemd|wtmpdb|lastlog|sss|fwupd|colord|fail2ban|postfix|prometheus/metrics2/chunks_head)|var/spool/exim4?/db|` +
	`var/lib/(containerd/io\.containerd\.metadata[^/]*|docker/(buildkit|network))|` +
	`\.(cache|mozilla|thunderbird|pki)|` +
	`\.config/(chromium|google-chrome[^/]*|microsoft-edge[^/]*|BraveSoftware|vivaldi|opera|mozilla)|` +
	`\.local/share/(akonadi|baloo|epiphany|kactivitymanagerd|klipper|nautilus|tracker3?|zeitgeist)` +
	`)/`)

// profileMarks are files at the top of the profiles of Chromium and Firefox, and of programs that are built on them.
var profileMarks = []string{"Local State", "compatibility.ini"}

// examiner finds out whether the files of a snapshot make up whole data.
type examiner struct {
	measurer
	others []otherTask
	err    error // the first one of the repository
}

// Examine looks for torn databases and images in a complete snapshot, and for data that lies outside it. Each
// finding is a warning, and one of [Source.Omissions]. others are the sources of the client's other tasks.
func (s *Source) Examine(ctx context.Context, rep repo.Repository, root *tree.Entry, others []fsm.Source) error {
	x := &examiner{measurer: measurer{source: s, rep: rep, root: root}, others: otherTasks(others)}
	for c := range s.reader.clues { // first, because their findings include the files in them
		if c.Server != "" {
			x.checkServer(ctx, c.Path, c.Server)
		}
	}

	type log struct{ database, suffix string }
	states := map[log][]sqliteState{}
	for c := range s.reader.clues {
		switch l := (log{c.Path, c.SQLite.Suffix}); {
		case c.Changed != "" && x.find(ctx, c.Path) != nil:
			x.addTorn(c.Path, c.Changed, writtenTo)
		case c.Needs != "" && !qemuProtocol.MatchString(c.Needs):
			x.checkNeeded(ctx, c.Path, x.targetOf(c.Path, linkOnDisk(c.Needs)))
		case l.suffix != "":
			states[l] = append(states[l], c.SQLite)
		}
	}

	for l, seen := range states {
		x.checkSQLite(ctx, l.database, seen)
	}

	x.checkMounts(ctx)
	return x.err
}

// succeeded records an error of the repository, and reports whether there is none.
func (x *examiner) succeeded(err error) bool {
	x.err = cmp.Or(x.err, err)
	return err == nil
}

// find returns an entry of the snapshot, or nil.
func (x *examiner) find(ctx context.Context, at string) *tree.Entry {
	e, err := tree.Find(ctx, x.rep, x.root, path.Join("/", at))
	if errors.Is(err, backup.ErrNotFound) || !x.succeeded(err) {
		return nil
	}

	return e
}

// add records an omission with a warning about a path, unless an earlier one includes it.
func (x *examiner) add(o fsm.Omission, about, reason string) {
	if !x.source.findings.Cover(o) {
		x.source.findings = append(x.source.findings, o)
		x.source.reader.warn(about, reason)
	}
}

// addTorn records that a path of the snapshot may be a mix of several states.
func (x *examiner) addTorn(at string, kind fsm.OmissionKind, cause string) {
	if !x.isDispensable(at) {
		x.add(fsm.Omission{Path: x.source.originOf(at), Kind: kind}, at,
			cause+", so the copy may be damaged: "+tornAdvice[kind]+" (docs/tasks/recipes.md)")
	}
}

// isDispensable reports whether a path of the snapshot belongs to the system, the desktop or a browser.
func (x *examiner) isDispensable(at string) bool {
	if dispensablePath.MatchString(x.source.originOf(at)) {
		return true
	}

	for dir := at; dir != "."; {
		dir = path.Dir(dir)
		has := func(name string) bool {
			_, err := x.source.Inspector().Stat(path.Join(dir, name), 0)
			return err == nil
		}
		if slices.ContainsFunc(profileMarks, has) {
			return true
		}
	}

	return false
}

// isWritableCopy reports whether a path of the snapshot was read from a copy that may have been made file by file.
func (x *examiner) isWritableCopy(at string) bool {
	t, _ := x.source.pathOf(at)
	return x.source.isCopy(at) && !t.isReadOnly()
}

// isCopy reports whether a path of the snapshot was read from other files than those that it stands for.
func (s *Source) isCopy(at string) bool {
	t, _ := s.pathOf(at)
	if t == nil || t.origin == path.Clean(t.path) {
		return false
	}

	read, _ := os.Stat(t.path)
	original, _ := os.Stat(t.origin)
	return !os.SameFile(read, original)
}

// isReadOnly reports whether the path is on a read-only mount or in a read-only subvolume.
func (t *sourcePath) isReadOnly() bool {
	var st unix.Statfs_t
	fd := int(t.fd.Fd())

	return unix.Fstatfs(fd, &st) == nil && st.Flags&unix.ST_RDONLY != 0 ||
		errors.Is(unix.Faccessat(fd, ".", unix.W_OK, 0), unix.EROFS)
}
