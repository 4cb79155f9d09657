package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/credential"
)

// restoreFlags select what to restore, where to and how.
type restoreFlags struct {
	restoreOptions

	task, node, target, overwrite string
	paths                         []string
	toOrigin, dryRun, exact       bool
	readers                       ReadersFlag
	wait                          bool
	output                        command.Output
}

const restoreHelp = `With one path, its contents go directly into the target; "/" stands for the contents of the
source path or, if there are several, one folder for each. With several paths, each keeps its
path below their common folder. Paths are those on the client or within the backup.

Without --overwrite, existing files that differ stay as they are, and the exit code is 3. Those
with the same content, time, owner and mode are skipped, so an interrupted restore can be
repeated. One warning lists what the target can't store, such as owners on exFAT.

Files added after the backup stay. --exact removes them from the restored folders, after a
preview and a question. It keeps what the backup left out or could not read. Paths that
match an --exclude are neither written nor removed.

A restore first stores the files that it replaces or removes. While they are in the bin,
"bcm restore --undo JOB" puts them back. Restores of disks and databases can't be undone.

A restore and its dry run fail before the first change if the target has too little room.

With --readers, several backup managers write the files together. Each must have the target
mounted at the same path; "bcm job explain" shows which of them took part.

A backup of --postgres turns an empty target into a data folder. A server that you start
there replays the log, up to --until or to the end of the backup.`

func backupRestore(a *command.App) *cobra.Command {
	var w restoreFlags
	cmd := &cobra.Command{
		Use:   "restore BACKUP --node NODE --target DIR",
		Short: "Restore files, a database or a disk from a backup",
		Long: `Restore files from a backup to a directory of a node, or with --origin to their original
location. "bcm restore" does the same, and also finds the backup and the node.

` + restoreHelp,
		Args:        w.checkArgs,
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			ref := w.task + strings.Join(args, "")
			if err := w.checkReplacement(a, cmd, ref); err != nil {
				return err
			}

			return w.run(a, cmd, ref)
		},
	}

	w.define(cmd)
	return cmd
}

func (w *restoreFlags) define(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&w.task, "task", "", "instead of BACKUP: the newest backup of this task, or the one with --until")
	f.StringVar(&w.node, "node", "",
		"backup manager or client to restore on; with --origin, defaults to the node that reads the client now")
	f.StringVar(&w.target, "target", "", "absolute path of the directory to restore to")
	f.BoolVar(&w.toOrigin, "origin", false, "restore to the original location instead of --target")
	f.StringArrayVar(&w.paths, "path", nil,
		"path to restore, on the client or within the backup; may be repeated (default: everything)")
	f.StringVar(&w.overwrite, "overwrite", "",
		"how to treat existing files that differ: never (default), always, if-newer, if-encrypted, or beside, "+
			"which puts the restored file next to the existing one")
	w.addFlags(cmd)
	f.BoolVar(&w.exact, "exact", false, "also remove what was added after the backup; implies --overwrite always")
	f.BoolVar(&w.dryRun, "dry-run", false, "show what would change without restoring anything")
	w.readers.Add(cmd, "write the files")
	command.WaitFlag(cmd, &w.wait)
	command.FlagNoun(cmd, "node", "backup manager")
	command.FlagValues(cmd, "overwrite", []string{"never", "always", "if-newer", "if-encrypted", "beside"})
	w.output.Flags(cmd)

	usage.GroupFlags(cmd, "What", "at", "task", "path", "exclude", "encrypted", "where")
	usage.GroupFlags(cmd, "Where", "target", "origin", "node", "owners", "readers", "no-room-check")
	usage.GroupFlags(cmd, "Existing files", "overwrite", "exact", "dry-run", "no-undo", "undo")
	usage.GroupFlags(cmd, "Databases and disks", "until", "tablespaces", "disk")
}

// run restores from a backup, or from the newest one of a task.
func (w *restoreFlags) run(a *command.App, cmd *cobra.Command, ref string) error {
	body, err := w.body(a, cmd)

	switch {
	case err != nil || w.dryRun || w.yes:
	case w.exact:
		err = w.confirmExact(a, cmd, ref, &body)
	default:
		err = w.confirmDisk(a, cmd, w.node)
	}
	if err != nil {
		return w.nameLastBackups(a, cmd, ref, err)
	}

	job := restoreJob("restore", ref, body)
	if w.dryRun {
		job.Noun = "dry run"
	}

	ended, err := w.start(a, cmd, job)
	if err != nil {
		return w.nameLastBackups(a, cmd, ref, err)
	}

	if w.dryRun {
		return nil
	}

	return checkSkipped(format.Value(ended.Stats.Skipped), w.overwrite)
}

// checkSkipped returns an error with exit code 3 if a restore has left out files, and --overwrite didn't ask for that.
func checkSkipped(files int64, overwrite string) error {
	if files == 0 || overwrite != "" {
		return nil
	}

	return usage.Unmetf("%s not restored; to replace what is there, add --overwrite always, "+
		"or to keep both, --overwrite beside", format.Plural(files, "file"))
}

// nameLastBackups adds to the error of a failed restore which backups have the paths that this one lacks.
func (w *restoreFlags) nameLastBackups(a *command.App, cmd *cobra.Command, ref string, err error) error {
	if usage.ExitCode(err) != usage.ExitUnmet {
		return err
	}

	for _, path := range w.paths {
		query := &client.ListFilesParams{Path: &path, Limit: new(1)}
		_, missing := command.Read(a.API().ListFiles(cmd.Context(), ref, query))
		refusal, ok := errors.AsType[*fsm.Error](missing)
		if ok && hasLastBackup(refusal) {
			err = fmt.Errorf("%w\n%s; repeat the command with that ID as its first argument", err, refusal.Message)
		}
	}

	return err
}

// hasLastBackup reports whether the error about a missing path names another backup.
func hasLastBackup(refusal *fsm.Error) bool {
	isAboutPath := func(f fsm.FieldError) bool { return f.Field == "path" }
	return refusal.Code == fsm.NotFound && slices.ContainsFunc(refusal.Fields, isAboutPath)
}

func (w *restoreFlags) checkArgs(cmd *cobra.Command, args []string) error {
	switch {
	case w.task == "":
		return usage.Args("BACKUP")(cmd, args)
	case len(args) > 0:
		return usage.Errorf("%s takes BACKUP or --task, not both", cmd.CommandPath())
	}

	return nil
}

func restoreJob(noun, backup string, body client.RestoreInput) command.FollowedJob {
	return command.FollowedJob{
		Noun:  noun,
		Ref:   backup,
		Start: command.SendByRef(command.API.RestoreBackup, body),
		Get:   command.ByRef(command.API.GetRestore),
	}
}

func (w *restoreFlags) body(a *command.App, cmd *cobra.Command) (body client.RestoreInput, err error) {
	if w.toOrigin && w.target != "" {
		return body, usage.Errorf("%s takes --origin or --target, not both", cmd.CommandPath())
	}

	if !w.toOrigin {
		if err := w.requireTarget(cmd); err != nil {
			return body, err
		}
	}

	if slices.Contains(w.paths, "") {
		return body, usage.Errorf("%s: --path is empty; leave it out to restore everything", cmd.CommandPath())
	}

	body = client.RestoreInput{
		Node:      command.Given(cmd, "node", w.node),
		Target:    command.Given(cmd, "target", w.target),
		Origin:    command.Given(cmd, "origin", w.toOrigin),
		Overwrite: command.Given(cmd, "overwrite", w.overwrite),
		Owners:    command.Given(cmd, "owners", w.owners),
		Exact:     command.Given(cmd, "exact", w.exact),
		DryRun:    command.Given(cmd, "dry-run", w.dryRun),
		Exclude:   command.Given(cmd, "exclude", w.exclude),
		NoUndo:    command.Given(cmd, "no-undo", w.noUndo),
		CheckRoom: command.Given(cmd, "no-room-check", !w.noRoomCheck),

		Tablespaces: command.Optional(w.tablespaces),
		Disk:        command.Optional(w.disk),
	}
	if body.Until, err = w.moment(a, cmd); err != nil {
		return body, err
	}

	switch len(w.paths) {
	case 0:
		body.Path = new("/")
	case 1:
		body.Path = &w.paths[0]
	default:
		body.Paths = &w.paths
	}

	body.Readers, err = w.readers.Value(cmd)
	return body, err
}

// confirmExact shows a dry run of an exact restore and asks whether to continue. It sets the node
// in the body, so that the restore runs where the dry run did.
func (w *restoreFlags) confirmExact(a *command.App, cmd *cobra.Command, ref string, body *client.RestoreInput) error {
	dry := *body
	dry.DryRun = new(true)

	run, err := command.PrintPreview(a, cmd, restoreJob("dry run", ref, dry), w.preview)
	if err != nil {
		return err
	}

	body.Node = &run.Node
	return confirmChanges(a, cmd, run)
}

// confirmChanges asks whether to do what a dry run has shown.
func confirmChanges(a *command.App, cmd *cobra.Command, dry command.Run) error {
	return a.Confirm(cmd, false, "remove %s and replace %s on %s",
		format.Plural(countChanges(dry, fsm.RemovedFile), "item"),
		format.Plural(countChanges(dry, fsm.ReplacedFile), "file"),
		dry.Node)
}

func backupDownload(a *command.App) *cobra.Command {
	var path, to, format string
	cmd := &cobra.Command{
		Use:   "download BACKUP -o FILE",
		Short: "Download a folder or file of a backup as an archive",
		Long: `Download a folder or file of a backup as an archive, with modes, times and links. The
file appears under its name only when it is complete.`,
		Example: `  bcm backup download kq3… --path /etc -o etc.tar.gz
  bcm backup download kq3… --path /etc -o - | tar xz`,
		Args:        usage.Args("BACKUP"),
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.RequireFlags(cmd, "output"); err != nil {
				return err
			}
			if format == "" && strings.HasSuffix(to, ".zip") {
				format = "zip"
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}
			if path == "" {
				return usage.Errorf("%s: --path is empty; leave it out to download everything", cmd.CommandPath())
			}

			query := &client.GetArchiveParams{Path: &path, Format: new(cmp.Or(format, "tar.gz"))}
			res, err := g.API.GetArchive(cmd.Context(), args[0], query)
			if err != nil {
				return err
			}

			if err := command.Download(cmd, g, res, to); err != nil {
				return err
			}

			withheld, _ := strconv.ParseInt(res.Trailer.Get(credential.WithheldTrailer), 10, 64) // absent for none
			return checkWithheld(withheld, credential.WithheldList+" in the archive names")
		},
	}

	f := cmd.Flags()
	f.StringVar(&path, "path", "/", "path to download, on the client or within the backup; / for everything")
	f.StringVarP(&to, "output", "o", "", `file to create; "-" for standard output`)
	f.StringVar(&format, "format", "", "tar.gz or zip (default: by the name of the file, otherwise tar.gz)")
	command.FlagValues(cmd, "format", []string{"tar.gz", "zip"})

	return cmd
}
