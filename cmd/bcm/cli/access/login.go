package access

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/pki"
)

// loginFlags are the flags of "login".
type loginFlags struct {
	name, file, code string
	browser          bool
}

func login(a *command.App) *cobra.Command {
	var l loginFlags
	cmd := &cobra.Command{
		Use:   "login [NAME]",
		Short: "Log in to a grid",
		Long: `Log in to a grid with name and password. The session is stored in a file that only you
can read, together with the cluster's addresses and CA certificate, so that further
commands need no other flags.

With --browser, you log in at the console, for example with OpenID Connect or a passkey.
The browser may run on another machine.`,
		Example: `  bcm login --addr https://manager-1:7443 --cacert ca.pem ada
  bcm login --password-file - ada < secret
  bcm login --browser`,
		Args: usage.Args("[NAME]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				l.name = args[0]
			}
			return l.logIn(a, cmd)
		},
	}

	cmd.Flags().StringVar(&l.name, "name", "", "user name; asked for if not given")
	cmd.Flags().StringVar(&l.code, "code", "",
		"code of your authenticator app, or a recovery code; asked for if needed")
	cmd.Flags().BoolVar(&l.browser, "browser", false, "log in at the console, and paste its ticket")
	command.PasswordFlag(cmd, &l.file)
	return cmd
}

func (l loginFlags) logIn(a *command.App, cmd *cobra.Command) error {
	g, err := a.Grid()
	if err != nil {
		return err
	}

	method := l.withPassword
	if l.browser {
		method = l.withBrowser
	}

	in, err := method(a, cmd, g)
	if fsm.CodeOf(err) == fsm.Unauthorized {
		return errors.New(err.Error()) // drops the hint to log in
	}
	if err == nil {
		err = a.StoreSession(cmd.Context(), g, in)
	}
	if err != nil {
		return err
	}

	fmt.Fprintf(cmd.OutOrStdout(), "logged in as %s; the session ends %s\n",
		format.Line(cmp.Or(in.User.Name, l.name)), a.Ago(in.ExpiresAt))
	if a.Env("BCM_TOKEN") != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "commands use BCM_TOKEN instead of this session until you unset it")
	}
	if format.Value(in.MustEnrol) {
		fmt.Fprintln(cmd.ErrOrStderr(), "your group requires a second factor; add one now: bcm factor add totp")
	}

	return nil
}

func (l loginFlags) withPassword(a *command.App, cmd *cobra.Command, g *command.Grid) (in client.LoggedIn, err error) {
	body := client.Login{Name: l.name, Code: command.Optional(l.code)}
	if l.name == "" {
		if !a.IsTerminal(cmd.InOrStdin()) {
			return in, usage.Errorf("%s: give a name: there is no terminal to ask on\nUsage: %s",
				cmd.CommandPath(), cmd.UseLine())
		}
		if body.Name, err = a.Ask(cmd, "Name: "); err != nil {
			return in, err
		}
	}

	if body.Password, err = a.Password(cmd, l.file, "Password: ", false); err != nil {
		return in, err
	}

	body.MayTrim = command.Optional(l.file != "" && strings.TrimSpace(body.Password) != body.Password)
	in, _, err = command.Decode[client.LoggedIn](g.API.Login(cmd.Context(), nil, body))
	if fsm.CodeOf(err) != fsm.NeedsFactor {
		return in, err
	}
	if !a.IsTerminal(cmd.InOrStdin()) {
		return in, errors.New("the user has a second factor; give its code with --code, or use --browser for a passkey")
	}

	code, err := a.Ask(cmd, "Code of your app, or a recovery code (for a passkey, use --browser): ")
	if err == nil {
		body.Code = &code
		in, _, err = command.Decode[client.LoggedIn](g.API.Login(cmd.Context(), nil, body))
	}

	return in, err
}

// withBrowser needs no port on this machine, so it works over SSH. A stolen ticket is useless without the verifier.
func (l loginFlags) withBrowser(a *command.App, cmd *cobra.Command, g *command.Grid) (in client.LoggedIn, err error) {
	if l.name != "" || l.file != "" || l.code != "" {
		return in, usage.Errorf("%s: --browser takes no name, password or code", cmd.CommandPath())
	}

	methods, _, err := command.Decode[client.LoginMethods](g.API.GetLoginMethods(cmd.Context()))
	if err != nil {
		return in, err
	}

	verifier := pki.NewBearer("")
	fmt.Fprintf(cmd.ErrOrStderr(),
		"open this address in a browser, on any machine:\n\n  %s/command-line?challenge=%x\n\n",
		format.Line(append(methods.ConsoleUrls, g.Address())[0]), pki.HashSecret(verifier))

	ticket, err := a.Ask(cmd, "Ticket that the page shows: ")
	if err == nil {
		body := client.LoginEnd{Ticket: ticket, Verifier: &verifier}
		in, _, err = command.Decode[client.LoggedIn](g.API.FinishLogin(cmd.Context(), nil, body))
	}

	return in, err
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
			data, err := command.Read(a.API().ChangePassword(cmd.Context(), nil, body))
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
