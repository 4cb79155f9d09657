package access

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func providerTest(a *command.App) *cobra.Command {
	var asJSON bool
	var user string
	cmd := &cobra.Command{
		Use:   "test PROVIDER",
		Short: "Check a provider from each manager, and say what is wrong",
		Long: `Check a provider from each manager, and say what is wrong. No password of a user is tried.
The exit code is 3 if something is wrong.`,
		Example: "  bcm provider test corp --user ada",
		Args:    usage.Args("PROVIDER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			results, err := testFromAll(a, cmd, args[0], client.ProviderTestInput{User: command.Optional(user)})
			if err != nil {
				return err
			}

			if asJSON {
				err = format.JSON(cmd.OutOrStdout(), results)
			} else {
				printTests(cmd, results)
			}

			if err == nil && slices.ContainsFunc(results, func(t client.ProviderTest) bool { return !t.Ok }) {
				return usage.Unmetf("provider %s is not set up correctly", args[0])
			}

			return err
		},
	}

	cmd.Flags().StringVar(&user, "user", "", "also check this user")
	command.FlagNoun(cmd, "user", "account")
	command.JSONFlag(cmd, &asJSON)

	return cmd
}

// testFromAll asks each manager, because firewalls and clocks differ among them.
func testFromAll(
	a *command.App,
	cmd *cobra.Command,
	ref string,
	in client.ProviderTestInput,
) ([]client.ProviderTest, error) {
	ctx := cmd.Context()
	g, err := a.Grid()
	if err != nil {
		return nil, err
	}

	first, _, err := command.Decode[client.ProviderTest](g.API.TestProvider(ctx, ref, nil, in))
	if err != nil {
		return nil, err
	}

	results := []client.ProviderTest{first}
	state, _, err := command.Decode[client.ClusterState](g.API.GetCluster(ctx, nil))
	if err != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), format.Line("the other managers were not asked: "+err.Error()))
	}

	for _, m := range state.Members {
		if m.Name == first.Manager {
			continue
		}

		var result client.ProviderTest
		other, err := g.Manager(ctx, m.Id)
		if err == nil {
			result, _, err = command.Decode[client.ProviderTest](other.API.TestProvider(ctx, ref, nil, in))
		}

		if err != nil {
			fmt.Fprintln(cmd.ErrOrStderr(), format.Line(m.Name+" was not asked: "+err.Error()))
		} else {
			results = append(results, result)
		}
	}

	return results, nil
}

func printTests(cmd *cobra.Command, results []client.ProviderTest) {
	out := cmd.OutOrStdout()
	for i, t := range results {
		if i > 0 && slices.Equal(t.Checks, results[0].Checks) {
			fmt.Fprintln(out, format.Line("from "+t.Manager+": the same"))
			continue
		}

		fmt.Fprintln(out, format.Line("from "+t.Manager+":"))
		for _, check := range t.Checks {
			verdict := "wrong"
			if check.Ok {
				verdict = "ok"
			}

			fmt.Fprintf(out, "  %-6s %s\n", verdict, format.Line(check.Text))
		}
	}
}

func providerSync(a *command.App) *cobra.Command {
	var asJSON, dryRun, force bool
	cmd := &cobra.Command{
		Use:   "sync PROVIDER",
		Short: "Confirm the users of a provider now, and suspend those who have left",
		Long: `Confirm the users of a provider now, and suspend those who have left. The cluster also does this
every three minutes. If all users seem to have left, or more than three and a fifth, they are
held until you use --force. The exit code is 3 if users are held, or could not be confirmed.`,
		Args: usage.Args("PROVIDER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.ProviderSyncInput{DryRun: &dryRun, Force: &force}
			s, data, err := command.Decode[client.ProviderSync](
				a.API().SyncProvider(cmd.Context(), args[0], nil, body))

			switch {
			case err != nil:
				return err
			case asJSON:
				err = format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			default:
				err = printSync(a, cmd, s, dryRun)
			}

			isHeld := func(c client.ProviderUserChange) bool { return c.Action == "hold" }
			switch {
			case err == nil && s.Error != "":
				return usage.Unmetf("not all users are confirmed: %s", s.Error)
			case err == nil && slices.ContainsFunc(s.Changes, isHeld):
				return usage.Unmetf("a fault may explain the answers about held users; if they have left, use --force")
			}

			return err
		},
	}

	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would change")
	cmd.Flags().BoolVar(&force, "force", false, "suspend the users who seem to have left, however many they are")
	command.JSONFlag(cmd, &asJSON)

	return cmd
}

func printSync(a *command.App, cmd *cobra.Command, s client.ProviderSync, dryRun bool) error {
	summary := format.Plural(s.Asked, "user") + " checked, " + format.Plural(len(s.Changes), "difference")
	if dryRun {
		summary += "; nothing is changed"
	}

	fmt.Fprintln(cmd.OutOrStdout(), summary)
	if len(s.Changes) == 0 {
		return nil
	}

	return command.Table(a, cmd, []format.Column[client.ProviderUserChange]{
		{Title: "user", Cell: func(c client.ProviderUserChange) string { return c.User }},
		{Title: "action", Cell: func(c client.ProviderUserChange) string { return c.Action }},
		{Title: "detail", Cell: func(c client.ProviderUserChange) string { return c.Detail }},
	}, s.Changes)
}

// nonEmpty leaves out the fields that don't apply.
func nonEmpty(fields []format.Field) []format.Field {
	return slices.DeleteFunc(fields, func(f format.Field) bool { return f.Value == "" })
}
