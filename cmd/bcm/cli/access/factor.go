package access

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func sessions(a *command.App) *cobra.Command {
	var filter client.ListSessionsParams

	return usage.Group("session", "List and end logins",
		command.List(a, command.Listing[client.Session]{
			Noun:    "sessions",
			Short:   "List your sessions, or with the right tokens:read, those of all users",
			Request: command.Query(command.API.ListSessions, &filter),
			ID:      func(s client.Session) string { return s.Id },
			Filters: []command.Filter{command.TextFilter(&filter.User, "user", "filter by user")},
			Columns: func(a *command.App) []format.Column[client.Session] {
				return []format.Column[client.Session]{
					{Title: "id", Cell: func(s client.Session) string { return s.Id }},
					{Title: "user", Cell: func(s client.Session) string { return s.User }},
					{Title: "from", Cell: func(s client.Session) string { return s.From }},
					{Title: "method", Cell: func(s client.Session) string { return s.Method }},
					{Title: "began", Cell: func(s client.Session) string { return a.Ago(s.CreatedAt) }},
					{Title: "used", Cell: func(s client.Session) string { return a.Ago(s.SeenAt) }},
				}
			},
		}),
		command.Remove(a, command.Removal{
			Noun:     "session",
			Use:      "revoke",
			Short:    "End a session",
			Question: "end session %s",
			Done:     "ended",
			Request:  command.ByRef(command.API.RevokeSession),
		}),
	)
}

func factors(a *command.App) *cobra.Command {
	return usage.Group("factor", "Manage your second factors",
		factorList(a), factorAdd(a), factorCodes(a),
		command.Remove(a, command.Removal{
			Noun:    "factor",
			Short:   "Remove one of your second factors",
			Request: command.ByRef(command.API.RemoveFactor),
		}),
		command.Remove(a, command.Removal{
			Noun:     "user",
			Use:      "reset",
			Short:    "Remove all second factors of a user who has lost them",
			Question: "remove all second factors of user %s, so that their password is enough",
			Done:     "without second factors",
			Request:  command.ByRef(command.API.ResetFactors),
		}),
	)
}

func factorList(a *command.App) *cobra.Command {
	return command.Show(a, command.Object[client.Factors]{
		Use:   "list",
		Short: "List your second factors",
		Request: func(ctx context.Context, api command.API, _ string, _ ...command.Editor) (command.Response, error) {
			return api.ListFactors(ctx, nil)
		},
		Fields: func(a *command.App, all client.Factors) (fields []format.Field) {
			for _, f := range all.Items {
				text := f.Type + ", added " + a.Ago(f.CreatedAt) + ", ID " + f.Id
				if f.Stale {
					text += "; it belongs to a former domain of the console"
				}
				fields = append(fields, format.Field{f.Name, text})
			}

			return append(fields, format.Field{"Recovery codes", format.Count(all.RecoveryCodesLeft) + " left"})
		},
	})
}

func factorAdd(a *command.App) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "add totp",
		Short: "Add an authenticator app as a second factor",
		Long: `Add an authenticator app as a second factor. The command shows a secret for the app, and asks
for the app's code. It works for ten minutes after a login. Add passkeys in the console.`,
		Args:      usage.Args("TYPE"),
		ValidArgs: []string{"totp"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] != "totp" {
				return usage.Errorf("%s: only totp can be added here; add a passkey in the console", cmd.CommandPath())
			}

			ctx, api := cmd.Context(), a.API()
			request := client.FactorRequest{Type: "totp"}
			offer, _, err := command.Decode[client.FactorOffer](api.OfferFactor(ctx, nil, request))
			if err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "give your app this secret: %s\nor this URL: %s\n",
				format.Line(format.Value(offer.Secret)), format.Line(format.Value(offer.Url)))

			code, err := a.Ask(cmd, "Code that the app shows: ")
			if err != nil {
				return err
			}

			body := client.FactorInput{Ticket: offer.Ticket, Code: &code, Name: command.Optional(name)}
			all, _, err := command.Decode[client.Factors](api.AddFactor(ctx, nil, body))
			if err == nil {
				fmt.Fprintln(cmd.OutOrStdout(), "the factor is added")
				printRecoveryCodes(cmd, all)
			}

			return err
		},
	}

	cmd.Flags().StringVar(&name, "name", "", "name of the device")

	return cmd
}

func factorCodes(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "new-codes",
		Short: "Replace your recovery codes",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, _, err := command.Decode[client.Factors](a.API().ReplaceRecoveryCodes(cmd.Context(), nil))
			printRecoveryCodes(cmd, all)

			return err
		},
	}
}

func printRecoveryCodes(cmd *cobra.Command, all client.Factors) {
	if codes := format.Value(all.RecoveryCodes); len(codes) > 0 {
		fmt.Fprintln(cmd.ErrOrStderr(), "each of these codes replaces a lost device once; they are not shown again:")
		fmt.Fprintln(cmd.OutOrStdout(), strings.Join(codes, "\n"))
	}
}
