package backup

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/advice"
)

// checkChoice returns an error if the user may mean another backup than the one that the search has found.
func (s *restoreSearch) checkChoice(name string, b client.Backup) error {
	if s.isByID || b.Task == "" || s.until != "" {
		return nil
	}
	if err := s.checkReach(name, b); err != nil {
		return err
	}

	doubt := doubtAbout(b)
	if doubt == "" {
		return s.checkNoneEmptied(name, b)
	}

	sound, found, err := s.lastSound(b)
	switch {
	case err != nil, !found && b.Anomaly == nil:
		return err
	case !found:
		return usage.Errorf("the newest backup %s. There is none without that doubt; to restore this one, "+
			"give it in place of %s:\n  %s", doubt, s.replaced(name), s.describe(b))
	}

	// Another task has other paths and excludes, so the same restore could overwrite or remove unrelated files.
	if sound.Task != b.Task {
		return usage.Errorf("the newest backup %s. Task %s has no backup without that doubt; for those of other "+
			"tasks, see: bcm backup list --client %s\nTo restore this one, give it in place of %s:\n  %s",
			doubt, b.Task, advice.Quote(b.Client), s.replaced(name), s.describe(b))
	}

	return usage.Errorf("the newest backup %s. In place of %s, give one of these:\n"+
		"  %s, the last one without that doubt\n  %s", doubt, s.replaced(name), s.describe(sound), s.describe(b))
}

// replaced names the arguments that the ID of a backup replaces.
func (s *restoreSearch) replaced(name string) string {
	if s.cmd.Flags().Changed("task") && name != s.task {
		return name + " and --task"
	}

	return name
}

// doubtAbout says why a backup may lack the data that the user wants back; usually "".
func doubtAbout(b client.Backup) string {
	switch {
	case slices.Contains(format.Value(b.Flags), "suspicious"):
		return "is suspicious: " + format.Line(format.Value(b.Anomaly)) + " (if it is right, run bcm backup accept)"
	case slices.ContainsFunc(format.Value(b.Omissions), isOpenSilentChange):
		return "has files that a disk may have damaged; see bcm backup show (if they are right, run bcm backup accept)"
	case b.Stats.Files == 0 && b.Stats.Bytes == 0:
		return "is empty"
	}

	return ""
}

func isOpenSilentChange(o client.Omission) bool {
	return format.Value(o.Kind) == string(fsm.SilentChange) && !o.Accepted
}

// lastSound returns the newest backup without a doubt. The task may be newer than that, so others of the client count.
func (s *restoreSearch) lastSound(b client.Backup) (sound client.Backup, found bool, err error) {
	if b.GoodBackup != nil { // a later one may have a few encrypted files already
		sound, err = s.getBackup(b.GoodBackup.Id)
		if !isAnswer(err) || err == nil && doubtAbout(sound) == "" {
			return sound, err == nil, err
		}
	}

	for _, filter := range []client.ListBackupsParams{{Task: &[]string{b.Task}}, {Client: &[]string{b.Client}}} {
		all, err := s.list(filter, command.MaxPageSize)
		if !isAnswer(err) {
			return sound, false, err
		}

		if i := slices.IndexFunc(all, func(b client.Backup) bool { return doubtAbout(b) == "" }); i >= 0 {
			return all[i], true, nil
		}
	}

	return sound, false, nil
}

// checkNoneEmptied returns an error if a folder is empty in the backup, but has files in an earlier one. Backups that
// the manager can't read are left to the restore.
func (s *restoreSearch) checkNoneEmptied(name string, b client.Backup) error {
	if b.AwaitedStorage != nil {
		return nil
	}

	ctx := s.cmd.Context()
	for _, path := range s.paths {
		present, _, err := command.Decode[client.ListFile](
			s.api.ListFiles(ctx, b.Id, &client.ListFilesParams{Path: &path, Limit: new(1)}))
		if err != nil || len(present.Items) > 0 {
			continue
		}

		deleted, _, err := command.Decode[client.FoundFiles](
			s.api.ListDeletedFiles(ctx, b.Id, &client.ListDeletedFilesParams{Path: &path}))
		if err != nil || len(deleted.Items) == 0 {
			continue
		}

		byStart := func(a, b client.FoundFile) int { return a.StartedAt.Compare(b.StartedAt) }
		last := slices.MaxFunc(deleted.Items, byStart)
		return usage.Errorf("%s is empty in the newest backup. In place of %s, give one of these:\n"+
			"  %s   of %s, the last one with files there\n  %s",
			format.Line(path), name, last.Backup, s.formatTime(last.StartedAt), s.describe(b))
	}

	return nil
}

func (s *restoreSearch) describe(b client.Backup) string {
	return fmt.Sprintf("%s   of %s, %s", b.Id, s.dateOf(b), format.Plural(b.Stats.Files, "file"))
}

// checkReplacement lets "bcm backup restore" ask like "bcm restore" before a task's newest backup replaces files.
func (w *restoreFlags) checkReplacement(a *command.App, cmd *cobra.Command, ref string) error {
	replaces := w.exact || fsm.Overwrite(w.overwrite).Replaces()
	if !replaces || w.yes || w.dryRun {
		return nil
	}

	s := &restoreSearch{
		restoreFlags: *w,
		app:          a,
		cmd:          cmd,
		api:          a.API(),
	}

	b, err := s.getBackup(ref)
	if err != nil || b.Task != ref {
		return nil //nolint:nilerr // the restore reports it
	}

	return s.checkChoice(ref, b)
}
