package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"bcm/cluster"
	"bcm/cluster/rpc"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/pki"
)

// resetTimeout is how long a manager has to answer. It is longer than an election.
const resetTimeout = 30 * time.Second

// NewResetPasswordCommand returns the command "bcm manager reset-password".
func NewResetPasswordCommand() *cobra.Command {
	var passwordFile string
	var clearFactors bool

	cmd := &cobra.Command{
		Use:   "reset-password [USER]",
		Short: "Give a user a new password, without logging in",
		Long: `Give a user a new password when no administrator can log in. The default user is admin.

Run this as root on the host of any running manager. A majority of the managers must be
available. The command enables the user, ends their sessions, and ends the delay after
wrong passwords. The audit trail records the change.`,
		Example: "  sudo bcm manager reset-password --config /etc/bcm/bcm.yaml\n" +
			"  sudo bcm manager reset-password ada --password-file new-password",
		Args: usage.Args("[USER]"),
		RunE: func(cmd *cobra.Command, args []string) error {
			user := datadir.FirstAdmin
			if len(args) == 1 {
				user = args[0]
			}

			return resetPassword(cmd, user, passwordFile, clearFactors)
		},
	}

	cmd.Flags().String("config", "", "configuration file of the manager, YAML")
	cmd.Flags().String("data-dir", config.Default().DataDir, "directory of the manager (BCM_DATA_DIR)")
	cmd.Flags().BoolVar(&clearFactors, "clear-factors", false, "also remove the user's second factors")
	command.PasswordFlag(cmd, &passwordFile)

	return cmd
}

func resetPassword(cmd *cobra.Command, user, passwordFile string, clearFactors bool) error {
	c, err := config.Load(cmd, true)
	if err != nil {
		return err
	}

	identity, address, err := localManager(c.DataDir)
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; run this command as root", err)
	}

	if err != nil {
		return err
	}

	password, err := command.New().Password(cmd, passwordFile, "New password for "+format.Line(user)+": ", true)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), resetTimeout)
	defer cancel()

	done, err := cluster.RequestPasswordReset(
		ctx,
		identity,
		address,
		cluster.PasswordReset{User: user, Password: password, ClearFactors: clearFactors},
	)
	if err != nil {
		return withResetRemedy(err, c.DataDir)
	}

	printReset(cmd.OutOrStdout(), done)
	if done.Factors > 0 {
		fmt.Fprintln(cmd.OutOrStdout(), "the user still needs a second factor; if it is lost, add --clear-factors")
	}

	return nil
}

// localManager returns the identity of the manager in dir, and the address of its members' port.
func localManager(dir string) (identity *pki.Holder, address string, err error) {
	id, err := datadir.Identity(dir)
	if err != nil {
		return nil, "", err
	}

	if id == nil || id.Cluster() == "" || id.Holder.Identity().Kind != pki.Manager {
		return nil, "", fmt.Errorf("%s is not the directory of a manager; "+
			"run this command on the host of a manager, with its --config or --data-dir", dir)
	}

	ports, err := service.LoadEndpoints(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, "", fmt.Errorf("the manager in %s is not running; start it first", dir)
	}

	return id.Holder, ports.Member.Listen, err
}

// withResetRemedy adds the next step to the error of a call that the manager did not answer.
func withResetRemedy(err error, dir string) error {
	failed, ok := errors.AsType[*rpc.LeaderError](err)

	switch {
	case !ok:
		return err
	case errors.Is(failed.Cause, rpc.ErrUnknownCall):
		return fmt.Errorf("the manager in %s still runs an older version; restart it, and try again", dir)
	case failed.OutcomeUnknown:
		return fmt.Errorf("the manager in %s did not answer, so the password may have changed; try again: %w", dir, err)
	}

	return fmt.Errorf("the manager in %s can't be reached; start it, or use another manager: %w", dir, err)
}

func printReset(w io.Writer, done cluster.ResetResult) {
	name := format.Line(done.User)
	fmt.Fprintf(w, "user %s has a new password; all their sessions have ended\n", name)

	if done.WasDisabled {
		fmt.Fprintf(w, "user %s was disabled, and is enabled now\n", name)
	}

	if done.APITokens > 0 {
		fmt.Fprintf(w, "user %s keeps %s; see bcm token list\n", name, format.Plural(done.APITokens, "API token"))
	}
}
