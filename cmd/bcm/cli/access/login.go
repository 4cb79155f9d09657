package access

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func login(a *command.App) *cobra.Command {
	var name, file string
	cmd := &cobra.Command{
		Use:   "login [NAME]",
		Short: "Log in to a grid",
		Long: `Log in to a grid with name and password. The session is stored in a file that only you
can read, together with the cluster's addresses and CA certificate, so that further
commands need no other flags.`,
		Example: `  bcm login --addr https://manager-1:7443 --cacert ca.pem ada
  bcm login --password-file - ada < secret`,
		Args: usage.Args("[NAME]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				name = args[0]
			}
			return logIn(a, cmd, name, file)
		},
	}

	cmd.Flags().StringVar(&name, "name", "", "user name; asked for if not given")
	command.PasswordFlag(cmd, &file)
	return cmd
}

func logIn(a *command.App, cmd *cobra.Command, name, file string) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	if name == "" {
		if !a.IsTerminal(cmd.InOrStdin()) {
			return usage.Errorf("%s: give a name: there is no terminal to ask on\nUsage: %s",
				cmd.CommandPath(), cmd.UseLine())
		}
		if name, err = a.Ask(cmd, "Name: "); err != nil {
			return err
		}
	}

	password, err := a.Password(cmd, file, "Password: ", false)
	if err != nil {
		return err
	}

	in, err := a.LogIn(cmd.Context(), g, name, password)
	trimmed := strings.TrimSpace(password)
	if file != "" && trimmed != password && fsm.CodeOf(err) == fsm.Unauthorized {
		in, err = a.LogIn(cmd.Context(), g, name, trimmed)
	}
	if fsm.CodeOf(err) == fsm.Unauthorized {
		return errors.New(err.Error()) // drops the hint to log in
	}
	if err != nil {
		return err
	}

	fmt.Fprintf(cmd.OutOrStdout(), "logged in as %s; the session ends %s\n", format.Line(name), a.Ago(in.ExpiresAt))
	return nil
}

func logout(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "Log out and end the session",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ended, err := a.LogOut(cmd.Context())
			if err != nil {
				return err
			}

			message := "there is no session"
			if ended {
				message = "logged out"
			}

			fmt.Fprintln(cmd.OutOrStdout(), message)
			return nil
		},
	}
}

func whoami(a *command.App) *cobra.Command {
	return command.Show(a, command.Object[client.Me]{
		Use:     "whoami",
		Short:   "Show your user, groups and rights",
		Request: command.Query(command.API.GetMe, nil),
		Fields:  meFields,
	})
}

func meFields(_ *command.App, m client.Me) []format.Field {
	return []format.Field{
		{"User", m.User.Name},
		{"Groups", strings.Join(m.Groups, ", ")},
		{"Rights", rightsText(m.Rights, ", ")},
	}
}

func userPasswd(a *command.App) *cobra.Command {
	var r command.Output
	var old, file string
	cmd := &cobra.Command{
		Use:   "passwd",
		Short: "Change your own password and end your other sessions",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if old == "-" && file == "-" {
				return usage.Errorf("%s: only one of the passwords can come from standard input", cmd.CommandPath())
			}

			before, err := a.Password(cmd, old, "Old password: ", false)
			if err != nil {
				return err
			}

			after, err := a.Password(cmd, file, "New password: ", true)
			if err != nil {
				return err
			}

			body := client.PasswordChange{OldPassword: before, NewPassword: after}
			data, err := command.Read(a.API(cmd).ChangePassword(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "the password is changed, and your other sessions have ended")
		},
	}

	cmd.Flags().StringVar(&old, "old-password-file", "",
		`file with the old password in its first line; "-" for standard input`)
	command.PasswordFlag(cmd, &file)
	command.JSONFlag(cmd, &r.JSON)

	return cmd
}
