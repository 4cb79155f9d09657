package notification

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func mailServer(a *command.App) *cobra.Command {
	return usage.Group("mail-server", "Manage the mail server that sends notifications",
		mailServerShow(a), mailServerSet(a), mailServerRemove(a))
}

func mailServerShow(a *command.App) *cobra.Command {
	return command.Show(a, command.Object[client.MailServer]{
		Use:     "show",
		Short:   "Show the mail server",
		Request: command.Query(command.API.GetMailServer, nil),
		Fields:  mailServerFields,
	})
}

func mailServerFields(_ *command.App, s client.MailServer) []format.Field {
	authority := "those of the system"
	if format.Value(s.Ca) != "" {
		authority = "its own"
	}

	return []format.Field{
		{"Address", s.Address},
		{"Encryption", format.Value(s.Security)},
		{"User", format.Value(s.User)},
		{"Sender", s.From},
		{"Certificate authority", authority},
	}
}

func mailServerSet(a *command.App) *cobra.Command {
	var security, user, from, ca, passwordFile string
	var untested bool
	var o command.Output
	cmd := &cobra.Command{
		Use:     "set HOST:PORT --from ADDRESS",
		Short:   "Set the mail server, after connecting to it",
		Example: "  bcm mail-server set mail.example.org:587 --from bcm@example.org --user bcm",
		Args:    usage.Args("HOST:PORT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("security") && strings.HasSuffix(args[0], ":465") {
				security = "tls"
			}

			body := client.MailServerInput{
				Address:  args[0],
				From:     from,
				Security: &security,
				User:     &user,
			}

			if ca != "" {
				data, err := os.ReadFile(ca)
				if err != nil {
					return usage.Errorf("--ca: %v", err)
				}
				body.Ca = new(string(data))
			}

			if user != "" {
				password, err := a.Password(cmd, passwordFile, "Password of "+format.Line(user)+": ", false)
				if err != nil {
					return err
				}
				body.Password = &password
			}

			query := &client.SetMailServerParams{Untested: command.Optional(untested)}
			s, data, err := command.Decode[client.MailServer](a.API().SetMailServer(cmd.Context(), query, body))
			if err != nil {
				return err
			}

			printWarnings(cmd, s.Warnings)
			return o.Write(cmd, data, "e-mails are sent through %s", args[0])
		},
	}

	f := cmd.Flags()
	f.StringVar(&from, "from", "", `sender of the e-mails, such as "Backups <bcm@example.org>"`)
	f.BoolVar(&untested, "untested", false, "save the mail server without connecting to it first")
	f.StringVar(&security, "security", "starttls", "encryption: starttls, tls or none; port 465 implies tls")
	f.StringVar(&user, "user", "", "user to log in as; asks for the password")
	f.StringVar(&ca, "ca", "",
		"PEM file with the authority that signed the server's certificate (default: the system's authorities)")
	command.PasswordFlag(cmd, &passwordFile)
	command.FlagValues(cmd, "security", []string{"starttls", "tls", "none"})
	o.Flags(cmd)

	return cmd
}

// printWarnings prints the warnings of the test that the managers run before a change.
func printWarnings(cmd *cobra.Command, warnings *[]string) {
	for _, warning := range format.Value(warnings) {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: "+format.Line(warning))
	}
}

func mailServerRemove(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "remove",
		Short: "Remove the mail server",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := command.Read(a.API().RemoveMailServer(cmd.Context(), nil)); err != nil {
				return err
			}
			cmd.Println("the mail server is removed")
			return nil
		},
	}
}
