package kopia

import (
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// A bad disk changes the content of a file, but neither its inode nor its times.
func TestRestoreFindsSilentDamage(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		to         backup.Target
		kind       fsm.ChangeKind
		file, want string
	}{
		"never":    {backup.Target{}, fsm.SkippedFile, "f", "STORED"},
		"if-newer": {backup.Target{Overwrite: fsm.IfNewer}, fsm.SkippedFile, "f", "STORED"},
		"beside":   {backup.Target{Overwrite: fsm.Beside, Stamp: "T"}, fsm.BesideFile, "f.restored-T", "stored"},
		"always":   {backup.Target{Overwrite: fsm.Always}, fsm.ReplacedFile, "f", "stored"},
		"exact":    {backup.Target{Overwrite: fsm.Always, Exact: true}, fsm.ReplacedFile, "f", "stored"},
		"dry run":  {backup.Target{Overwrite: fsm.Always, DryRun: true}, fsm.ReplacedFile, "f", "STORED"},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			writeFiles(t, dir, map[string]string{"f": "stored", "intact": "stored"})
			id := w.backup(dir).ID

			// No call sets a change time, so the backup gets the one of the damaged file.
			var st unix.Stat_t
			shellIn(t, dir, "printf STORED >../new; touch -r f ../new; cp -p ../new f")
			noError(t, unix.Stat(dir+"/f", &st))
			id = w.rewriteRoot(id, func(root *tree.Directory) {
				root.Entries[0].Attributes.ChangeTime = st.Ctim.Nano()
			})

			c.to.ToOrigin = true
			stats := w.restoreTo(id, "/", c.to)
			wantEqual(t, "changes", told(stats), string(c.kind)+" 1 "+dir+"/"+c.file+"; same 1 "+dir+"/intact")

			got, err := os.ReadFile(dir + "/" + c.file)
			noError(t, err)
			wantEqual(t, "content", string(got), c.want)
		})
	}
}

// The holes of a file change its ID in the repository, but not its content.
func TestSparseFilesAreComparedByContent(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	shellIn(t, dir, "echo start >f; truncate -s 40M f; echo end >>f; ln f link; touch -d 2024-01-01 f")
	id := w.backup(dir).ID
	wantEqual(t, "identical files", w.restoreTo(id, "/", backup.Target{ToOrigin: true}).Unchanged, 2)

	shellIn(t, dir, "printf x | dd of=f bs=1M seek=20 conv=notrunc; touch -d 2024-01-01 f")
	wantEqual(t, "different files", w.restoreTo(id, "/", backup.Target{ToOrigin: true}).Skipped, 2)
}

func TestDamageIsReportedForAllHardLinks(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	shellIn(t, dir, "mkdir sub; echo stored >h1; ln h1 sub/h2; touch -d 2024-01-01 h1")
	id := w.backup(dir).ID
	shellIn(t, dir, "echo Stored >h1; touch -d 2024-01-01 h1")

	to := backup.Target{ToOrigin: true, Overwrite: fsm.Always, DryRun: true}
	wantEqual(t, "identical files in a dry run", w.restoreTo(id, "/", to).Unchanged, 0)

	to = backup.Target{ToOrigin: true, Overwrite: fsm.Beside, Stamp: "T"}
	first := told(w.restoreTo(id, "/", to))
	wantEqual(t, "changes of a second restore beside", told(w.restoreTo(id, "/", to)), first)
}

// The omission lasts as long as the content, so the retention keeps the last backup from before.
func TestSilentChangeStaysAnOmission(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{ctimeResolution: time.Millisecond}), t.TempDir()
	writeFiles(t, dir, map[string]string{"a": "damaged", "b": "healthy"})
	first := w.backup(dir).ID

	// No call changes a file silently, so the backup gets other content instead.
	w.rewriteRoot(first, func(root *tree.Directory) { root.Entries[0].ObjectID = root.Entries[1].ObjectID })
	_, err := w.engine.Forget(t.Context(), w.repo, first)
	noError(t, err)

	omissions := func(full bool) string {
		options := backup.BackupOptions{Client: "c1", Task: "t1", Full: full}
		snap, err := w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, options, nil)
		noError(t, err)
		return snap.Omissions.String()
	}

	lacking := "the earlier content of " + dir + "/a"
	wantEqual(t, "the backup that finds it", omissions(true), lacking)
	wantEqual(t, "the next backup", omissions(false), lacking)
	wantEqual(t, "the next full backup", omissions(true), lacking)

	noError(t, os.Chmod(dir+"/a", 0o400))
	wantEqual(t, "after a change of its mode", omissions(false), lacking)

	shellIn(t, dir, "rm a; echo mended >a")
	wantEqual(t, "after a write", omissions(false), "")
}
