package backup

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// undoFlags are the flags of "bcm restore" that go with --undo. The restore decides all else.
var undoFlags = []string{"undo", "dry-run", "yes", "no-undo", "no-room-check", "wait", "json", "quiet"}

// undo puts back the files that a restore has replaced or removed, after a preview.
func (w *restoreFlags) undo(a *command.App, cmd *cobra.Command, restore string, args []string) error {
	if err := checkUndoArguments(cmd, restore, args); err != nil {
		return err
	}

	job := func(noun string, dryRun bool) command.FollowedJob {
		return command.FollowedJob{
			Noun: noun,
			Ref:  restore,
			Start: command.SendByRef(command.API.UndoRestore, client.UndoInput{
				DryRun:    &dryRun,
				NoUndo:    &w.noUndo,
				CheckRoom: new(!w.noRoomCheck),
			}),
			Get: command.ByRef(command.API.GetRestore),
		}
	}

	if w.dryRun {
		return command.StartRun(a, cmd, job("dry run", true), w.wait, &w.output, w.resultText)
	}

	if !w.yes {
		dry, err := command.PrintPreview(a, cmd, job("dry run", true), w.preview)
		if err != nil {
			return err
		}
		if err := confirmChanges(a, cmd, dry); err != nil {
			return err
		}
	}

	_, err := w.start(a, cmd, job("undo", false))
	return err
}

func checkUndoArguments(cmd *cobra.Command, restore string, args []string) error {
	if restore == "" || len(args) > 0 {
		return usage.Errorf("--undo takes the ID of a restore, and no client or path; " +
			"bcm job list --kind restore has it")
	}

	if flag := flagOtherThan(cmd, undoFlags); flag != "" {
		return usage.Errorf("--undo puts all files back where they were, so leave out --%s", flag)
	}

	return nil
}

// flagOtherThan returns the name of a given flag that is not among the allowed ones, or "".
func flagOtherThan(cmd *cobra.Command, allowed []string) (name string) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && !slices.Contains(allowed, f.Name) {
			name = f.Name
		}
	})

	return name
}
