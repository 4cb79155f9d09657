package founding

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/agentclient"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/jsonfile"
	"bcm/pki"
)

const managerFile = "manager.secret"

// secret is one of the lasting tokens with which a cluster is founded.
type secret struct {
	file  string
	token pki.Token
	roles []string
}

func secretsOf(managers pki.Token) []secret {
	return []secret{
		{managerFile, managers, []string{fsm.RoleManager}},
		{"agent.secret", managers.ForAgents("agent"), config.AgentRoles()},
		{"client.secret", managers.ForAgents("client"), []string{fsm.RoleClient}},
	}
}

// NewCommand returns the command "bcm secrets".
func NewCommand() *cobra.Command {
	create := &cobra.Command{
		Use:   "create DIR",
		Short: "Create the secrets of a new grid",
		Long: `Create the secrets of a new grid in a directory. This needs no running node, and keeps files
that exist already.

    manager.secret   for managers; gives full access, and the other files follow from it
    agent.secret     for agents of all roles
    client.secret    for machines that only back themselves up
    admin-password   the first password of the user admin
    passphrase       opens the copies of the state if all managers are lost; keep it outside the grid

For a grid that is running, use "bcm token create --lasting".`,
		Example: `  bcm secrets create grid
  bcm manager --join-file grid/manager.secret --founders manager-1,manager-2,manager-3
  bcm agent --join-file grid/agent.secret --join manager-1,manager-2 --roles backup-storage`,
		Args: usage.Args("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error { return createSecrets(args[0], cmd.OutOrStdout()) },
	}

	var wait time.Duration
	ca := &cobra.Command{
		Use:     "ca FILE MANAGER",
		Short:   "Print the CA certificate of the grid that knows the secret in a file",
		Example: "  bcm secrets ca grid/agent.secret manager-1 > ca.pem",
		Args:    usage.Args("FILE", "MANAGER"),
		RunE:    func(cmd *cobra.Command, args []string) error { return printCA(cmd, args[0], args[1], wait) },
	}
	usage.DurationFlag(ca.Flags(), &wait, "wait", 2*time.Minute, "how long to wait for the cluster")

	return usage.Group("secrets", "Create the secrets with which a grid starts from equal files", create, ca)
}

// createSecrets writes the files that are missing, unless the directory has files of another grid.
func createSecrets(dir string, out io.Writer) error {
	managers, err := readSecret(filepath.Join(dir, managerFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		managers = pki.NewManagerSecret()
	case err != nil:
		return err
	case !managers.Manager:
		return usage.Errorf("%s in %s has a secret for agents; use an empty directory", managerFile, dir)
	}

	type file struct{ path, text string }
	var all, missing []file
	for _, s := range secretsOf(managers) {
		all = append(all, file{filepath.Join(dir, s.file), s.token.String()})
	}

	passphrase := file{filepath.Join(dir, "passphrase"), managers.Passphrase()}
	all = append(all, file{filepath.Join(dir, "admin-password"), managers.AdminPassword()}, passphrase)

	isNew := err != nil
	for _, f := range all {
		if _, err := os.Lstat(f.path); err != nil {
			missing = append(missing, f)
		} else if isNew {
			return usage.Errorf("%s exists without its %s; use an empty directory", f.path, managerFile)
		}
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	for _, f := range missing {
		if err := jsonfile.Create(f.path, []byte(f.text+"\n"), 0o600); err != nil {
			return err
		}
		fmt.Fprintln(out, "created", f.path)
	}

	if !isNew && slices.Contains(missing, passphrase) {
		fmt.Fprintln(out, "a grid that began before 0.14.0 doesn't have this passphrase; to give it one, run: "+
			"bcm operator state-copies set")
	}
	if len(missing) == 0 {
		fmt.Fprintln(out, dir, "has its secrets already; nothing was changed")
	}

	return nil
}

func readSecret(path string) (pki.Token, error) {
	words, err := config.ReadJoinFile(path)
	if err != nil {
		return pki.Token{}, err
	}

	token, _, err := agentclient.SplitJoin(words)
	if err != nil || token == nil || !token.Lasting {
		return pki.Token{}, usage.Errorf("%s has no secret from bcm secrets create or bcm token create --lasting", path)
	}

	return *token, nil
}

// printCA uses the secret only to recognise the manager, and doesn't send it.
func printCA(cmd *cobra.Command, path, manager string, wait time.Duration) error {
	token, err := readSecret(path)
	if err != nil {
		return err
	}

	_, addresses, err := agentclient.SplitJoin([]string{manager})
	if err != nil || len(addresses) == 0 {
		return usage.Errorf("MANAGER must be an address such as manager-1:7443")
	}

	managers := newClient(token, transport.Network{})
	defer managers.CloseIdleConnections()

	for end, last := time.Now().Add(wait), ""; ; {
		var ca struct{ PEM string }
		err := get(cmd.Context(), managers, addresses[0]+"/v1/ca", nil, &ca)
		switch {
		case err == nil:
			_, err = fmt.Fprint(cmd.OutOrStdout(), ca.PEM)
			return err
		case errors.Is(err, pki.ErrSecret) || time.Now().After(end):
			return fmt.Errorf("manager at %s: %w", addresses[0], err)
		case err.Error() != last:
			last = err.Error()
			fmt.Fprintf(cmd.ErrOrStderr(), "waiting for %s: %s\n", addresses[0], last)
		}

		if err := backoff.Sleep(cmd.Context(), roundPause); err != nil {
			return err
		}
	}
}
