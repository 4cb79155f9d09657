package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"bcm/agent/backup"
	"bcm/agent/backup/workload"
	"bcm/fsm"
)

// controlFile comes last, so that no server starts with half of the files.
const controlFile = "global/pg_control"

const logCopyPrefix = "bcm_wal_"

// busyFolders has the targets of running restores. Two could otherwise both find a folder empty.
var busyFolders sync.Map

// restoreRun makes a data folder, in which a server replays the log at its first start.
type restoreRun struct {
	backup.Target
	state
	from    workload.Stored
	baseDir string // in the snapshot
	logCopy string // in the data folder; its name shows a repeated restore what it can continue

	continues bool // an interrupted restore; only then may files be replaced

	target  position // of the last record to replay
	written []string // the files of the log that still need their owner
}

// Restore implements [workload.Kind].
func Restore(ctx context.Context, from workload.Stored, t backup.Target) error {
	r := &restoreRun{Target: t, from: from, baseDir: "/"}
	if err := json.Unmarshal(from.Cursor().State, &r.state); err != nil {
		return err
	}

	if t.Until != 0 && t.Until < r.Base.Ended && r.Previous != nil {
		r.Base, r.baseDir = *r.Previous, "/"+previousDir
	}
	if t.Scratch {
		r.Tablespaces = path.Join(t.Dir, "bcm_tablespaces")
	}

	for _, dir := range r.folders() {
		if _, isBusy := busyFolders.LoadOrStore(dir, true); isBusy {
			return fmt.Errorf("%w: another restore is writing to %s; see bcm job list", backup.ErrRefused, dir)
		}
		defer busyFolders.Delete(dir)
	}

	r.logCopy = logCopyPrefix + fsm.DeriveID(string(from.Cursor().State), r.baseDir, r.Tablespaces)[:8]
	if err := r.check(); err != nil {
		return fmt.Errorf("%w: %w", backup.ErrRefused, err)
	}

	return r.write(ctx)
}

func (r *restoreRun) tablespaceFolder(id string) string { return path.Join(r.Tablespaces, id) }

// folders returns the folders that the restore fills.
func (r *restoreRun) folders() []string {
	all := []string{path.Clean(r.Dir)}
	for id := range r.Base.Tablespaces {
		all = append(all, r.tablespaceFolder(id))
	}

	return all
}

func (r *restoreRun) check() error {
	switch {
	case r.ToOrigin || r.Exact || len(r.Exclude) > 0:
		return errors.New("a database is restored whole, into an empty --target; for single files, give a --path")
	case r.Until != 0 && !r.covers().Has(r.Until):
		return errors.New("this backup doesn't have that time: " + fsm.Spans{r.covers()}.Nearest(r.Until.Time()))
	case len(r.Base.Tablespaces) > 0 && r.Tablespaces == "":
		return fmt.Errorf("the server has tablespaces in %s; give a new folder for them with --tablespaces",
			strings.Join(slices.Sorted(maps.Values(r.Base.Tablespaces)), ", "))
	}

	err := r.checkDataFolder()
	for id := range r.Base.Tablespaces { // since an interruption, another server may have taken these folders
		err = cmp.Or(err, r.checkEmpty(r.tablespaceFolder(id)))
	}

	return err
}

// checkDataFolder also accepts what an interrupted restore of the same backup has left.
func (r *restoreRun) checkDataFolder() error {
	dir := os.DirFS(r.Dir)
	logs, _ := fs.Glob(dir, logCopyPrefix+"*") // the patterns are valid
	ofServer, _ := fs.Glob(dir, "postmaster.*")
	_, err := fs.Stat(dir, controlFile)

	switch {
	case len(logs) == 0 || len(ofServer) > 0 || !errors.Is(err, fs.ErrNotExist):
		return r.checkEmpty(r.Dir)
	case logs[0] != r.logCopy:
		return fmt.Errorf("%s has an unfinished restore of another backup; empty the folder, "+
			"or name that backup by its ID (see bcm job list)", r.Dir)
	}

	r.continues = true
	return nil
}

func (r *restoreRun) checkEmpty(dir string) error {
	if err := r.Confinement.Check(dir, false); err != nil {
		return err
	}

	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != backup.LostAndFound }) {
		return fmt.Errorf("%s is not empty; choose another folder, or stop its server and move its files away", dir)
	}

	return err
}

func (r *restoreRun) write(ctx context.Context) error {
	if err := r.createTargets(); err != nil {
		return fmt.Errorf("%w: %w", backup.ErrTarget, err)
	}

	data := path.Join(r.baseDir, dataDir)
	if err := r.copyLog(ctx); err != nil {
		return err
	}
	if err := r.copy(ctx, data, r.Dir, path.Join(data, controlFile)); err != nil {
		return err
	}

	for id := range r.Base.Tablespaces {
		if err := r.copy(ctx, path.Join(r.baseDir, tablespacesDir, id), r.tablespaceFolder(id)); err != nil {
			return err
		}
	}

	if !r.DryRun {
		if err := r.prepareRecovery(); err != nil {
			return fmt.Errorf("%w: %w", backup.ErrTarget, err)
		}
	}

	return r.copy(ctx, path.Join(data, controlFile), path.Join(r.Dir, path.Dir(controlFile)))
}

// createTargets creates the folders that the user has named, if they must be new. Otherwise they would appear as the
// parents of other folders, and the restore couldn't tell them from existing ones.
func (r *restoreRun) createTargets() error {
	if r.DryRun {
		return nil
	}

	named := []string{path.Clean(r.Dir)}
	if len(r.Base.Tablespaces) > 0 {
		named = append(named, path.Clean(r.Tablespaces))
	}

	slices.Sort(named) // one may be inside the other
	for _, dir := range named {
		r.makeParents(dir, dir)
		if err := r.Confinement.TakeTarget(dir, 0o755); err != nil {
			return err
		}
	}

	return nil
}

// openDataFolder opens the target. Its path may lead elsewhere by now.
func (r *restoreRun) openDataFolder() (*os.Root, error) {
	root, err := os.OpenRoot(r.Dir)
	if err != nil {
		return nil, err
	}
	if err := r.Confinement.CheckOpened(r.Dir, root, false); err != nil {
		return nil, errors.Join(err, root.Close())
	}

	return root, nil
}

func (r *restoreRun) copy(ctx context.Context, from, dir string, exclude ...string) error {
	t := r.Target
	t.Dir, t.Exclude = dir, exclude
	t.Overwrite = fsm.Never
	if r.continues {
		t.Overwrite = fsm.Always
	}

	if !t.DryRun {
		r.makeParents(dir, dir)
	}

	return r.from.Restore(ctx, from, t)
}

// makeParents creates the folders above dir so that the server's user gets through them, whatever the agent's
// umask is. The restore reports those that it lacks afterwards.
func (r *restoreRun) makeParents(dir, target string) {
	if above := path.Dir(dir); above != dir {
		r.makeParents(above, target)
		if r.Confinement.Mkdir(above, target, false, 0o700) == nil {
			_ = os.Chmod(above, 0o755)
		}
	}
}
