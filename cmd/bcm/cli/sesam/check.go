package sesam

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	connector "bcm/agent/sesam"
	"bcm/agent/sesam/rest"
	"bcm/api/client"
	"bcm/api/serverinput"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

type checkFlags struct {
	address, user, passwordFile, fingerprint, backup string
	write, yes, asJSON                               bool
}

func serverCheck(a *command.App) *cobra.Command {
	var in checkFlags
	cmd := &cobra.Command{
		Use:   "check [SERVER]",
		Short: "Find out which features work with a SEP sesam server",
		Long: `Find out which features work with a SEP sesam server. With --address and --user in place
of a name, this computer connects itself and needs no grid.

The check logs in once, reads for at most a minute, and changes nothing unless you give
--write or --backup. The output of --json has no names of hosts or people, so you can
pass it on. The exit code is 3 if a feature fails.`,
		Example: `  bcm server check sesam-1
  bcm server check --address https://sesam-1:11401 --user Administrator
  bcm server check sesam-1 --write --backup web-files --json`,
		Args: usage.Args("[SERVER]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			err := in.confirm(a, cmd, args)
			if err != nil {
				return err
			}

			var report sesamcheck.ServerCheck
			if len(args) == 0 {
				report, err = in.checkDirectly(a, cmd)
			} else {
				report, err = in.checkInGrid(a, cmd, args[0])
			}
			if len(report.Features) == 0 {
				return err
			}

			return cmp.Or(err, cmd.Context().Err(), writeCheck(a, cmd, report, in.asJSON)) // it may name leftovers
		},
	}

	f := cmd.Flags()
	f.StringVar(&in.address, "address", "", "URL of a server to check without a grid, such as https://HOST:11401")
	f.StringVar(&in.user, "user", "", "with --address: account on the server; needs all rights")
	f.StringVar(&in.fingerprint, "fingerprint", "", "with --address: SHA-256 fingerprint of the trusted certificate")
	f.BoolVar(&in.write, "write", false, "also create, change and delete objects named bcm-check-RANDOM")
	f.StringVar(&in.backup, "backup", "", "also run a full backup of this task of the server; its saveset stays")
	command.PasswordFlag(cmd, &in.passwordFile)
	command.YesFlag(cmd, &in.yes)
	command.JSONFlag(cmd, &in.asJSON)
	command.FlagNoun(cmd, "user", "account")
	command.FlagNoun(cmd, "backup", "task")

	return cmd
}

// confirm validates the flags, and asks before a check that writes.
func (in *checkFlags) confirm(a *command.App, cmd *cobra.Command, args []string) error {
	switch {
	case len(args) == 0 && (in.address == "" || in.user == ""):
		return usage.Errorf("%s: name a server of the grid, or give --address and --user", cmd.CommandPath())
	case len(args) > 0 && cmp.Or(in.address, in.user, in.fingerprint, in.passwordFile) != "":
		return usage.Errorf("%s: a server of the grid is checked with its stored login; "+
			"leave out its name, or --address, --user, --fingerprint and --password-file", cmd.CommandPath())
	case in.fingerprint != "" && !fsm.IsFingerprint(serverinput.Fingerprint(in.fingerprint)):
		return usage.Errorf("%s: --fingerprint must have 64 hexadecimal digits", cmd.CommandPath())
	case cmd.Flags().Changed("backup") && in.backup == "":
		return usage.Errorf("%s: --backup needs the name of a task", cmd.CommandPath())
	}

	return a.Confirm(cmd, in.yes || !in.write, "create and delete a location, client, schedule, task, event, group, "+
		"user and access lists named bcm-check-RANDOM on the server")
}

func (in *checkFlags) checkDirectly(a *command.App, cmd *cobra.Command) (report sesamcheck.ServerCheck, err error) {
	ctx := rest.AllowOwnHost(cmd.Context()) // owners run this on the server's own host
	to := fsm.ServerAccess{
		Address:     serverinput.URL(strings.TrimSuffix(in.address, "/")),
		Account:     in.user,
		Fingerprint: serverinput.Fingerprint(in.fingerprint),
	}

	switch cert, err := rest.Probe(ctx, to.Address); {
	case errors.Is(err, rest.ErrUnreachable):
		return connector.FailedLogin(err), nil
	case err != nil:
		return report, usage.Errorf("%s: --address: %v", cmd.CommandPath(), err)
	case to.Fingerprint == "":
		to.Fingerprint = cert.Fingerprint
		shown := client.ServerCertificate{
			Fingerprint: cert.Fingerprint,
			Subject:     cert.Subject,
			Issuer:      cert.Issuer,
			NotAfter:    cert.NotAfter,
			Release:     cert.Release,
		}
		if err := askForTrust(a, cmd, to.Address, shown, in.yes); err != nil {
			return report, err
		}
	}

	to.Password, err = a.Password(cmd, in.passwordFile, "Password of "+in.user+" on the server: ", false)
	if err != nil {
		return report, err
	}

	announceCheck(a, cmd)
	options := connector.CheckOptions{Write: in.write, Backup: in.backup, Progress: phasePrinter(cmd)}
	return connector.Check(ctx, rest.NewClient(to, nil), options), nil
}

func announceCheck(a *command.App, cmd *cobra.Command) {
	if a.IsTerminal(cmd.InOrStdin()) {
		fmt.Fprintln(cmd.ErrOrStderr(), "Checking the server; reading takes up to a minute.")
	}
}

func phasePrinter(cmd *cobra.Command) func(fsm.Progress) {
	var last string
	return func(p fsm.Progress) {
		if p.Phase != last {
			last = p.Phase
			fmt.Fprintln(cmd.ErrOrStderr(), "state of the backup:", format.Line(p.Phase))
		}
	}
}

func (in *checkFlags) checkInGrid(a *command.App, cmd *cobra.Command, ref string) (sesamcheck.ServerCheck, error) {
	g, err := a.Grid()
	if err == nil {
		g, err = g.WithTimeout(connector.MaxCheckTime)
	}
	if err != nil {
		return sesamcheck.ServerCheck{}, err
	}

	announceCheck(a, cmd)
	body := client.ServerCheckInput{Write: &in.write}
	report, _, err := command.Decode[sesamcheck.ServerCheck](g.API.CheckServer(cmd.Context(), ref, nil, body))

	i := slices.IndexFunc(report.Features, func(f sesamcheck.CheckedFeature) bool { return f.Name == "backup" })
	if err != nil || in.backup == "" || i < 0 {
		return report, err
	}

	run, err := runTask(a, cmd, g, ref, in.backup)
	if err != nil {
		run.Status, run.Error = fsm.Failed, err.Error()
	}

	report.Features[i] = connector.CheckedBackup(run.Status, run.Error)
	return report, nil
}

// runTask runs a backup as a job of the grid, which may take hours and is not started twice by a repeated request.
func runTask(a *command.App, cmd *cobra.Command, g *command.Grid, server, task string) (command.Run, error) {
	ctx, show := cmd.Context(), phasePrinter(cmd)
	run, _, err := command.Decode[command.Run](g.API.StartTask(ctx, server, nil, client.LaunchInput{Task: task}))
	if err != nil {
		return run, err
	}

	id := run.ID
	err = a.Poll(ctx, cmd.ErrOrStderr(), func() (_ bool, err error) {
		if run, _, err = command.Decode[command.Run](g.API.GetJob(ctx, id, nil)); err == nil {
			show(fsm.Progress{Phase: string(run.Status)})
		}
		return run.Status.Ended(), err
	})

	return run, err
}

var featureColumns = []format.Column[sesamcheck.CheckedFeature]{
	{Title: "feature", Cell: func(f sesamcheck.CheckedFeature) string { return f.Name }},
	{
		Title:    "result",
		Cell:     func(f sesamcheck.CheckedFeature) string { return strings.ReplaceAll(f.Status, "-", " ") },
		IsStatus: true,
	},
	{
		Title: "detail",
		Cell: func(f sesamcheck.CheckedFeature) string {
			if l := format.Value(f.List); l.Rows > 0 {
				return fmt.Sprintf("%s (status %d, %s)", f.Detail, l.Status, format.Size(l.Bytes))
			}
			return f.Detail
		},
	},
}

// writeCheck prints a report, and returns an error if a feature fails.
func writeCheck(a *command.App, cmd *cobra.Command, report sesamcheck.ServerCheck, asJSON bool) (err error) {
	out, failed := cmd.OutOrStdout(), report.Failed()
	if asJSON {
		report.Anonymise()
		err = format.JSON(out, report)
	} else {
		err = command.Table(a, cmd, featureColumns, report.Features)
		writeFailures(out, failed)
	}
	if err != nil || len(failed) == 0 {
		return err
	}

	return usage.Unmetf("the check has failed for %s", format.Plural(len(failed), "feature"))
}

func writeFailures(out io.Writer, failed []sesamcheck.CheckedFeature) {
	for _, f := range failed {
		cause := f.Detail
		if strings.Contains(f.Error, f.Detail) {
			cause = f.Error
		} else if !strings.Contains(f.Detail, f.Error) {
			cause += "; " + f.Error
		}

		fmt.Fprintf(out, "\n%s fails: %s\n  consequence: %s\n",
			format.Line(f.Name), format.Line(cause), format.Line(f.Consequence))
	}
}

// warnOfFailingFeatures runs the reading part of the check for a server at a new address.
func warnOfFailingFeatures(a *command.App, cmd *cobra.Command, n client.Node) {
	report, err := new(checkFlags).checkInGrid(a, cmd, n.Id)
	out, name := cmd.ErrOrStderr(), format.Line(n.Name)

	if err != nil {
		fmt.Fprintf(out, "warning: the features of %s were not checked: %s\n", name, format.Line(err.Error()))
	} else if failed := report.Failed(); len(failed) > 0 {
		fmt.Fprintf(out, "warning: not all features work; for the whole report, run: bcm server check %s\n",
			advice.Quote(name))
		writeFailures(out, failed)
		fmt.Fprintln(out)
	}
}
