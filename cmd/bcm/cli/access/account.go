package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm/spec"
)

// parseServers reads the values of --server. It returns nil if the flag is absent.
func parseServers(cmd *cobra.Command, texts []string) (*[]client.UserServer, error) {
	all := []client.UserServer{}
	if slices.Equal(texts, []string{""}) {
		return &all, nil
	}

	for _, text := range texts {
		server, groups, err := spec.ParseServer(text)
		if err != nil {
			return nil, usage.Errorf("--server %v", err)
		}
		all = append(all, client.UserServer{Server: server, Groups: groups})
	}

	return command.Given(cmd, "server", all), nil
}

// userSwitch returns the command that enables or disables a user, or some of the user's accounts.
func userSwitch(a *command.App, verb, short string) *cobra.Command {
	var r command.Output
	var servers []string
	cmd := &cobra.Command{
		Use:   verb + " USER",
		Short: short,
		Args:  usage.Args("USER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			enabled := verb == "enable"
			body, done := client.UserChange{Enabled: &enabled}, format.Enabled(enabled)
			if len(servers) > 0 {
				body = client.UserChange{Accounts: &[]client.UserServer{}}
				done += " on " + strings.Join(servers, ", ")
			}
			for _, server := range servers {
				*body.Accounts = append(*body.Accounts, client.UserServer{Server: server, Enabled: &enabled})
			}

			u, data, err := command.Decode[client.User](a.API().UpdateUser(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}
			if enabled && !u.Enabled {
				done += ", but only once you enable the user too"
			}

			return r.Write(cmd, data, "user %s is %s", args[0], done)
		},
	}

	cmd.Flags().StringArrayVar(&servers, "server", nil, "only the account on this SEP sesam server; may be repeated")
	r.Flags(cmd)

	return cmd
}

// serversText writes a user's servers as --server takes them.
func serversText(servers []client.UserServer) string {
	var lines []string
	for _, s := range servers {
		line := spec.ServerText(s.Server, s.Groups)
		if s.Enabled != nil && !*s.Enabled {
			line += " (disabled)"
		}
		lines = append(lines, line)
	}

	return strings.Join(lines, "\n")
}

// accountFields returns a field for each account.
func accountFields(accounts []client.Account) (all []format.Field) {
	for _, a := range accounts {
		text := a.State
		if a.State != "missing" && a.State != "unknown" {
			text = fmt.Sprintf("%s, %s (ID %s), %s", a.State, a.Name, format.Value(a.RemoteId), accessText(a))
		}
		if a.Reason != nil {
			text += "; " + *a.Reason
		}

		all = append(all, format.Field{format.Line("On " + a.Server), format.Line(text)})
	}

	return all
}

// accessText returns a text such as "enabled, ADMIN".
func accessText(a client.Account) string {
	return strings.Join(slices.Concat([]string{format.Enabled(a.Enabled)}, a.Groups, format.Value(a.Roles)), ", ")
}

// accountsSummary fits accounts into a cell. Those that differ come first.
func accountsSummary(accounts []client.Account) string {
	const maxListed = 2

	var differing, others []string
	for _, a := range accounts {
		text := a.Server + ": " + a.State
		switch a.State {
		case "linked":
			text = a.Server + ": " + accessText(a)
		case "unlinked", "local":
			text += ", " + accessText(a)
		}

		if text = strings.Replace(text, " enabled,", "", 1); a.Differs {
			differing = append(differing, text)
		} else {
			others = append(others, text)
		}
	}

	all := slices.Concat(differing, others)
	if len(all) > maxListed {
		all = append(all[:maxListed], fmt.Sprintf("%d more", len(all)-maxListed))
	}
	if len(differing) > 0 {
		return "differ (" + strings.Join(all, "; ") + ")"
	}

	return strings.Join(all, "; ")
}
