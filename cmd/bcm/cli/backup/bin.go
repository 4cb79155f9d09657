package backup

import (
	"errors"
	"fmt"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// binFlags select backups in the bin.
type binFlags struct{ task, client, change, since string }

func (f *binFlags) define(cmd *cobra.Command) {
	cmd.Args = usage.Args("[BACKUP...]")
	cmd.Annotations = command.ArgumentNouns{"BACKUP": "deleted backup"}
	cmd.Flags().StringVar(&f.task, "task", "", "the deleted backups of this task")
	cmd.Flags().StringVar(&f.client, "client", "", "the deleted backups of this client")
	cmd.Flags().StringVar(&f.change, "change", "", "the backups that the change with this ID has deleted")
	cmd.Flags().StringVar(&f.since, "since", "", "the backups deleted since this date, time or age, such as 2h")
}

// selection refuses an empty flag, which would select more than a script has meant.
func (f *binFlags) selection(a *command.App, cmd *cobra.Command, ids []string) (s client.BinSelection, err error) {
	for _, name := range []string{"task", "client", "change", "since"} {
		if cmd.Flags().Changed(name) && cmd.Flag(name).Value.String() == "" {
			return s, usage.Errorf("--%s needs a value", name)
		}
	}

	s.Task, s.Client = command.Optional(f.task), command.Optional(f.client)
	s.Change = command.Optional(f.change)
	if len(ids) > 0 {
		s.Backups = &ids
	}

	if f.since != "" {
		since, err := usage.Time(a.Now(), "since", f.since)
		if err != nil {
			return s, err
		}
		s.Since = &since
	}

	return s, nil
}

func backupUndelete(a *command.App) *cobra.Command {
	var o command.Output
	var flags binFlags
	grace := fsm.RoughDuration(fsm.UndeleteGrace)
	cmd := &cobra.Command{
		Use:   "undelete [BACKUP...]",
		Short: "Bring deleted backups back from the bin",
		Long: "Bring deleted backups back from the bin. The retention then spares them for " + grace + ".\n" +
			"To keep them longer, correct the retention of their task, or pin them.",
		Example: "  bcm backup list --bin\n  bcm backup undelete kq3…\n  bcm backup undelete --task web-data",
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := flags.selection(a, cmd, args)
			if err != nil {
				return err
			}
			if s == (client.BinSelection{}) {
				return usage.Errorf("%s needs backups, --task, --client, --change or --since", cmd.CommandPath())
			}

			done, data, err := command.Decode[client.BinResult](a.API().UndeleteBackups(cmd.Context(), nil, s))
			if err != nil {
				return err
			}
			if len(done.Backups) == 0 {
				return errors.New("the bin has no such backup; see what it has: bcm backup list --bin")
			}

			return writeBinResult(cmd, o, done, data, "undeleted; the retention applies again in "+grace)
		},
	}

	flags.define(cmd)
	o.Flags(cmd)
	return cmd
}

func backupEmptyBin(a *command.App) *cobra.Command {
	var o command.Output
	var flags binFlags
	var yes bool
	cmd := &cobra.Command{
		Use:   "empty-bin [BACKUP...]",
		Short: "Delete the backups in the bin for good, to free their space earlier",
		Long: `Delete all backups in the bin for good, or the selected ones. This can't be undone, and
neither can the restores whose replaced files were there. The daily prunes then free the space,
which takes about five to seven days.`,
		Example: "  bcm backup empty-bin\n  bcm backup empty-bin --client web-1 --yes",
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := flags.selection(a, cmd, args)
			if err != nil {
				return err
			}

			s.All, s.DryRun = new(true), new(true)
			plan, data, err := command.Decode[client.BinResult](a.API().EmptyBin(cmd.Context(), nil, s))
			if err != nil {
				return err
			}
			if len(plan.Backups) == 0 {
				return writeBinResult(cmd, o, plan, data, "in the bin to delete")
			}

			err = a.Confirm(cmd, yes, "delete %s for good%s, to free about %s",
				format.Plural(int64(len(plan.Backups)), "backup"), lostUndos(plan), format.Size(plan.Bytes))
			if err != nil {
				return err
			}

			_, err = command.Read(a.API().EmptyBin(cmd.Context(), nil, client.BinSelection{Backups: &plan.Backups}))
			if err != nil {
				return err
			}

			return writeBinResult(cmd, o, plan, data,
				"deleted for good; the next prunes free about "+format.Size(plan.Bytes))
		},
	}

	flags.define(cmd)
	command.YesFlag(cmd, &yes)
	o.Flags(cmd)
	return cmd
}

// lostUndos returns a clause about the restores that need the selected backups, "" if there are none.
func lostUndos(plan client.BinResult) string {
	if n := format.Value(plan.Restores); n > 0 {
		return ", and with them the undo of " + format.Plural(n, "restore")
	}
	return ""
}

// writeBinResult prints what has happened to the backups, or only their IDs.
func writeBinResult(cmd *cobra.Command, o command.Output, r client.BinResult, data []byte, what string) error {
	if skipped := format.Value(r.Skipped); len(skipped) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "left out %s of removed clients or repositories; for advice: %s %s\n",
			format.Plural(len(skipped), "backup"), cmd.CommandPath(), format.Line(skipped[0]))
	}
	if r.Remaining > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "repeat the command for %s\n", format.Plural(r.Remaining, "more backup"))
	}
	if !o.Quiet {
		return o.Write(cmd, data, "%s %s", format.Plural(int64(len(r.Backups)), "backup"), what)
	}

	for _, id := range r.Backups {
		fmt.Fprintln(cmd.OutOrStdout(), id)
	}

	return nil
}

// undeleteAdvice returns a line about a backup that has just gone to the bin, and "" for others.
func undeleteAdvice(cmd *cobra.Command, g *command.Grid, ref string) string {
	b, _, err := command.Decode[client.Backup](g.API.GetBackup(cmd.Context(), ref, nil))
	if err != nil || b.BinUntil == nil {
		return ""
	}

	return "while it is in the bin, you can bring it back: bcm backup undelete " + advice.Quote(format.Line(b.Id)) +
		"\n"
}

// binText says until when and how a backup can be undeleted, "" if it can't.
func binText(a *command.App, b client.Backup) string {
	if b.BinUntil == nil {
		return ""
	}

	if b.Restore != nil {
		return fmt.Sprintf("until %s; has the files for: bcm restore --undo %s", a.Time(*b.BinUntil), *b.Restore)
	}

	by, isUser := strings.CutPrefix(format.Value(b.DeletedBy), "user:")
	if !isUser {
		by = "the retention"
	}
	if b.Change != nil {
		by += " after change " + *b.Change
	}

	return fmt.Sprintf("until %s; deleted by %s", a.Time(*b.BinUntil), by)
}

// problemText returns the last column of a list of backups.
func problemText(a *command.App, b client.Backup) string {
	if b.BinUntil != nil {
		return "in the bin " + binText(a, b)
	}

	text := format.Value(b.Error)
	if b.DrillError != nil {
		text = *b.DrillError
	}

	return strings.Trim(doubtsText(b)+": "+text, ": ")
}
