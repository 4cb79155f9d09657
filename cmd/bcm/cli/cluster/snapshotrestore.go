package cluster

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// restoreAdvice says what to check after a restore.
const restoreAdvice = `The audit trail stays, and you may have to log in again.
Access that has ended since stays ended, and backups keep their protection.
Removed users, groups, providers, credentials, receivers and servers are back, but disabled.
Removed nodes must join again, and removed clients have their old access lists.
Warning: later passwords and second factors stay, also those that an intruder has set.
The same command with --dry-run names their users.`

func snapshotRestore(a *command.App) *cobra.Command {
	var yes, dryRun bool
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Replace the cluster's state with a snapshot",
		Long: `Replace the cluster's state with a snapshot. Access that has ended since stays ended, and
backups keep their protection. Passwords, second factors and other secrets stay as they are
now, so a restore doesn't lock out an intruder who has set one.`,
		Args: usage.Args("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			v, err := readSnapshot(args[0])
			if err != nil {
				return err
			}

			f, err := os.Open(args[0])
			if err != nil {
				return err
			}
			defer f.Close()

			if dryRun {
				return previewRestore(a, cmd, f)
			}

			err = a.Confirm(cmd, yes, "replace the state of all managers with that of %s. "+
				"Clients, tasks, users and most other changes since then are lost; --dry-run lists them. "+
				"Newer repositories are kept, and their backups can be restored", a.Time(v.At.Time()))
			if err != nil {
				return err
			}

			_, err = command.Read(a.API().RestoreSnapshotWithBody(cmd.Context(), nil, "application/octet-stream", f))
			if err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "the cluster now has the state of %s\n", a.Time(v.At.Time()))
			fmt.Fprintln(cmd.ErrOrStderr(), restoreAdvice)

			return nil
		},
	}

	command.YesFlag(cmd, &yes)
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "show the result, and change nothing")

	return cmd
}

func previewRestore(a *command.App, cmd *cobra.Command, snapshot io.Reader) error {
	p, _, err := command.Decode[client.SnapshotPreview](
		a.API().PreviewSnapshotWithBody(cmd.Context(), nil, "application/octet-stream", snapshot))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	headings := map[client.SnapshotEffectEffect]string{
		"returns": "Comes back:",
		"goes":    "Goes:",
		"changes": "Changes:",
		"stays":   "Stays, unlike in the snapshot:",
		"syncs":   "Is written to SEP sesam servers:",
		"waits":   "Waits for your decision on SEP sesam servers:",
	}

	for i, e := range p.Items {
		if i == 0 || e.Effect != p.Items[i-1].Effect {
			fmt.Fprintln(out, headings[e.Effect])
		}
		fmt.Fprintln(out, " ", format.Line(e.Kind+" "+e.Name+effectDetail(e)))
	}

	names := func(all []string) string { return format.Line(cmp.Or(strings.Join(all, ", "), "none")) }
	fmt.Fprintf(out, "Backups: %d listed again, %d no longer listed\n", p.BackupsReturning, p.BackupsGoing)
	fmt.Fprintln(out, "Users who keep a later password:", names(p.Passwords))
	fmt.Fprintln(out, "Users who keep later changes of second factors:", names(p.Factors))
	fmt.Fprintln(out, "This was a dry run: nothing has changed.")

	return nil
}

func effectDetail(e client.SnapshotEffect) string {
	result, other := cmp.Or(format.Value(e.Result), "none"), cmp.Or(format.Value(e.InsteadOf), "none")
	switch {
	case e.Field != nil && other == "(secret)":
		return fmt.Sprintf(": %s: %s", *e.Field, result)
	case e.Field != nil && e.Effect == "stays":
		return fmt.Sprintf(": %s: %s (snapshot: %s)", *e.Field, result, other)
	case e.Field != nil:
		return fmt.Sprintf(": %s: %s → %s", *e.Field, other, result)
	case e.Result != nil:
		return ": " + result
	}

	return ""
}
