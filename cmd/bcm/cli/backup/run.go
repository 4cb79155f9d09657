package backup

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// RunCommand returns a command that starts a backup, for both "task run" and "backup run".
func RunCommand(a *command.App, use, short string) *cobra.Command {
	var r command.Output
	var source SourceFlags
	var commands CommandFlags
	var clientName, level, taken string
	var wait, complete, yes bool
	acceptsSource := strings.Contains(use, "[")

	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Args:  usage.Args(strings.Fields(use)[1]),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := backupRequest{yes: yes}
			if err := body.setSource(cmd, args, clientName, &source); err != nil {
				return err
			}

			var err error
			if body.TakenAt, err = parseTaken(cmd, taken); err != nil {
				return err
			}

			body.Level = command.Given(cmd, "level", level)
			if body.CommandUser, body.Secrets, err = commands.Values(a, cmd); err != nil {
				return err
			}

			return runBackup(a, cmd, body, wait || complete, complete, &r)
		},
	}

	if acceptsSource {
		cmd.Example = "  bcm backup run web-data --wait\n  bcm backup run --client web-1 --path /srv/data"
		cmd.Flags().StringVar(&clientName, "client", "", "client to back up, for a backup without a task")
		cmd.Flags().StringVar(&taken, "taken", "",
			"import files that another program has backed up at this time, such as 2024-01-31T02:00:00+01:00")
		source.Flags(cmd)
		commands.Flags(cmd)
		command.YesFlag(cmd, &yes)
		usage.GroupFlags(cmd, "For a backup without a task", strings.Fields(
			"client taken path as exclude one-file-system exclude-snapshots shell command file command-user "+
				"secret secret-file postgres slot disk vm track-changes yes")...)
	}

	LevelFlag(cmd, &level)
	cmd.Flags().BoolVarP(&wait, "wait", "w", false,
		"wait until it finishes and show the progress; exits with 3 if it fails, is incomplete or is suspicious")
	completeFlag(cmd, &complete)
	r.Flags(cmd)

	return cmd
}

// parseTaken demands a zone, because the date of an import can't be corrected.
func parseTaken(cmd *cobra.Command, text string) (*time.Time, error) {
	at, err := time.Parse(time.RFC3339, strings.Replace(strings.TrimSpace(text), " ", "T", 1))
	if err != nil && cmd.Flags().Changed("taken") {
		return nil, usage.Errorf("--taken %q: write a time with its zone, such as 2024-01-31T02:00:00+01:00", text)
	}
	return command.Given(cmd, "taken", at), nil
}

func completeFlag(cmd *cobra.Command, complete *bool) {
	cmd.Flags().BoolVar(complete, "complete", false, "like --wait, and exits with 3 after any warning")
}

// backupRequest is the body of a request for a backup.
type backupRequest struct {
	client.BackupInput
	nested command.Nested
	yes    bool // confirms an overlap
}

// setSource sets what to back up: a task, or a client and a source.
func (b *backupRequest) setSource(cmd *cobra.Command, args []string, clientName string, flags *SourceFlags) error {
	source, given, err := flags.Source(cmd)
	WarnAboutExcludes(cmd, fsm.Source{}, source)

	switch {
	case err != nil:
		return err
	case len(args) == 1 && (given || clientName != ""):
		return usage.Errorf(
			"%s: a task defines its own client and source; give either the task, or --client and --path",
			cmd.CommandPath())
	case len(args) == 1:
		b.Task = &args[0]
		return nil
	case clientName == "" || !given:
		return usage.Errorf("%s needs a task, or --client and --path\nUsage: %s", cmd.CommandPath(), cmd.UseLine())
	}

	b.Client, b.nested.Source = &clientName, &source
	return nil
}

func runBackup(a *command.App, cmd *cobra.Command, body backupRequest, wait, complete bool, r *command.Output) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	var queued command.Run
	data, err := a.SendConfirmed(cmd, body.yes, func(given command.Confirmations) (data []byte, err error) {
		body.AllowOverlap = given.AllowOverlap
		queued, data, err = command.Decode[command.Run](
			g.API.CreateBackup(cmd.Context(), nil, body.BackupInput, body.nested.Add))
		return data, err
	})
	if err != nil {
		return err
	}
	if body.TakenAt != nil && (queued.Status == fsm.Succeeded || queued.Status == fsm.Warning) {
		return r.Write(cmd, data, "backup %s has these paths from that time already; nothing was added or "+
			"compared. To replace it, remove it first", queued.ID)
	}
	if !wait {
		return r.Write(cmd, data, "backup %s is %s; watch it with: bcm backup watch %s",
			queued.ID, queued.Status, queued.ID)
	}
	if r.Quiet {
		fmt.Fprintln(cmd.OutOrStdout(), format.Line(queued.ID))
	}

	f := watchedBackup(queued.ID)
	f.FailOnWarnings = complete
	return command.Follow(a, cmd, g, f, r)
}

// watchedBackup describes a backup for [command.Follow].
func watchedBackup(id string) command.Watched {
	return command.Watched{
		Noun: "backup",
		ID:   id,
		Get:  command.ByRef(command.API.GetBackup),
		SuccessText: func(r command.Run) string {
			return fmt.Sprintf("backup %s %s: %s", r.ID, r.Status, r.Summary())
		},
	}
}

func backupWatch(a *command.App) *cobra.Command {
	var r command.Output
	var complete bool
	cmd := &cobra.Command{
		Use:   "watch BACKUP",
		Short: "Wait until a backup finishes, and show its progress",
		Long: `Wait until a backup finishes, and show its progress.
The exit code is 3 if the backup fails, is incomplete or is suspicious.`,
		Args:        usage.Args("BACKUP"),
		Annotations: command.ArgumentNouns{"BACKUP": "active backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := a.Grid()
			if err != nil {
				return err
			}

			f := watchedBackup(args[0])
			f.FailOnWarnings = complete
			return command.Follow(a, cmd, g, f, &r)
		},
	}

	completeFlag(cmd, &complete)
	command.JSONFlag(cmd, &r.JSON)
	return cmd
}
