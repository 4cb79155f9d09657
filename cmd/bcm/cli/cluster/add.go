package cluster

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/sesam"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/duration"
)

// joinFlags describe a node that joins with a pasted line.
type joinFlags struct {
	disk, ttl string
	removable bool
}

func (j *joinFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&j.disk, "disk", "",
		"`DIR` at which the storage's disk is mounted on its machine (default: the disk of its system)")
	cmd.Flags().StringVar(&j.ttl, "ttl", "1h", "how long the line is valid; 1m to 24h")
}

// printLine creates a join token, and prints the line that uses it.
func (j *joinFlags) printLine(a *command.App, cmd *cobra.Command, name string, roles []string) error {
	ttl, err := duration.Parse(j.ttl)
	if err != nil {
		return usage.Errorf("--ttl: %v", err)
	}

	made, data, err := command.Decode[client.MadeJoinToken](a.API().CreateJoinToken(cmd.Context(), nil,
		client.JoinTokenInput{
			Name:      new("node " + name),
			Node:      &name,
			Roles:     roles,
			Disk:      command.Given(cmd, "disk", j.disk),
			Removable: command.Given(cmd, "removable", j.removable),
			Ttl:       new(ttl.String()),
		}))
	if err != nil {
		return err
	}

	return a.PrintJoin(cmd, made, data, "the machine for "+name)
}

func storageAdd(a *command.App) *cobra.Command {
	var j joinFlags
	cmd := &cobra.Command{
		Use:   "add NAME --disk DIR",
		Short: "Print the line that makes a machine a storage",
		Long: `Print the line that makes a machine a storage, or gives a machine a further one. Paste it there as root:
it installs bcm if needed, and starts the storage in the folder bcm of the disk.

On the machine that "bcm setup" has made, "bcm setup --disk DIR" does the same in one step.
For S3, see "Buckets" in the manual.`,
		Example: "  bcm storage add st-1 --disk /srv/disk\n  bcm storage add offsite-1 --disk /mnt/usb --removable",
		Args:    usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return j.printLine(a, cmd, args[0], []string{fsm.RoleStorage})
		},
	}

	j.add(cmd)
	cmd.Flags().BoolVar(&j.removable, "removable", false,
		"the disk is taken off site; it gets a copy of everything whenever it is mounted")
	new(command.Output).Flags(cmd)
	cmd.Flag("quiet").Usage = "print only the token"

	return cmd
}

// nodeAdd also adds SEP sesam servers, like "bcm server add".
func nodeAdd(a *command.App) *cobra.Command {
	var j joinFlags
	var roles, serverFlags []string

	cmd := sesam.AddCommand(a)
	addServer := cmd.RunE
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Name != "json" && f.Name != "quiet" {
			serverFlags = append(serverFlags, f.Name)
		}
	})

	cmd.Use, cmd.Short = "add NAME --roles ROLES", "Print the line that makes a machine a manager or a backup manager"
	cmd.Long = `Print the line that makes a machine a node with these roles. Paste it there as root: it installs bcm if
needed, joins the grid, and starts a service. The nodes that the machine has stay as they are.

With three managers, one may fail. For a machine to protect, see "bcm client enroll"; for a disk,
"bcm storage add". With the role sesam-server and --address, this is "bcm server add".`
	cmd.Example = "  bcm node add m-2 --roles cluster-manager\n  bcm node add b-1 --roles backup-manager"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		isServer := slices.Equal(roles, []string{fsm.RoleSesam})
		others := serverFlags
		if isServer {
			others = []string{"disk", "ttl"}
		}

		switch i := slices.IndexFunc(others, cmd.Flags().Changed); {
		case len(roles) == 0:
			return usage.Errorf("%s needs --roles: cluster-manager, backup-manager or backup-storage",
				cmd.CommandPath())
		case i >= 0:
			return usage.Errorf("%s: --%s doesn't go with --roles %s", cmd.CommandPath(), others[i], roles[0])
		case isServer:
			return addServer(cmd, args)
		}

		return j.printLine(a, cmd, args[0], roles)
	}

	j.add(cmd)
	cmd.Flags().StringSliceVar(&roles, "roles", nil, "cluster-manager, backup-manager, backup-storage or sesam-server")
	command.FlagValues(cmd, "roles", fsm.Roles())
	usage.GroupFlags(cmd, "A machine that joins", "roles", "disk", "ttl")
	usage.GroupFlags(cmd, "A SEP sesam server", serverFlags...)

	return cmd
}
