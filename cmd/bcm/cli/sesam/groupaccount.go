package sesam

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
)

// serverAccount returns the command that maps a group to an account on a SEP sesam server.
func serverAccount(a *command.App) *cobra.Command {
	var r command.Output
	var user, file string
	var none bool
	cmd := &cobra.Command{
		Use:   "account SERVER GROUP --user ACCOUNT",
		Short: "Set the account that a group uses on a SEP sesam server",
		Long: `Set the account that the members of a group use on a SEP sesam server when they send it
requests through the cluster, at /v1/nodes/SERVER/proxy/. They never see its password.
A user in several such groups gets the account of the highest-ranking one. Users who may
change nodes and users act with the cluster's own account and need no other.`,
		Example: `  bcm server account sesam-1 Operators --user bcm-operator
  bcm server account sesam-1 Operators --none`,
		Args: usage.Args("SERVER", "GROUP"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if none == (user != "") {
				return usage.Errorf("%s: give either --user or --none", cmd.CommandPath())
			}

			all, err := otherAccounts(a, cmd, args[0], args[1])
			if err != nil {
				return err
			}

			done := fmt.Sprintf("group %s no longer has an account on %s", args[1], args[0])
			if !none {
				password, err := a.Password(cmd, file, fmt.Sprintf("Password of %s on the server: ", user), false)
				if err != nil {
					return err
				}

				all = append(all, client.GroupAccountInput{Group: args[1], User: user, Password: &password})
				done = fmt.Sprintf("members of %s use the account %s on %s", args[1], user, args[0])
			}

			body := client.NodeChange{Accounts: &all}
			data, err := command.Read(a.API().UpdateNode(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "%s", done)
		},
	}

	cmd.Flags().StringVar(&user, "user", "", "account on the server")
	cmd.Flags().BoolVar(&none, "none", false, "remove the group's account")
	command.PasswordFlag(cmd, &file)
	r.Flags(cmd)

	return cmd
}

// otherAccounts returns a server's accounts of all groups but one. They keep their
// passwords.
func otherAccounts(a *command.App, cmd *cobra.Command, server, group string) ([]client.GroupAccountInput, error) {
	n, _, err := command.Decode[client.Node](a.API().GetNode(cmd.Context(), server, nil))
	if err != nil {
		return nil, err
	}

	all := []client.GroupAccountInput{}
	if n.Server != nil {
		for _, other := range n.Server.Accounts {
			if other.Group != group {
				all = append(all, client.GroupAccountInput{Group: other.Group, User: other.User})
			}
		}
	}

	return all, nil
}

// accountsText formats the accounts of groups on a server.
func accountsText(s *client.SesamServer) string {
	var all []string
	for _, a := range s.Accounts {
		all = append(all, a.Group+" as "+a.User)
	}
	return strings.Join(slices.Sorted(slices.Values(all)), ", ")
}
