package recovery

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/pki"
)

// NewPasswordsCommand returns the command "bcm manager repository-passwords".
func NewPasswordsCommand() *cobra.Command {
	var flags kitFlags

	cmd := &cobra.Command{
		Use:   "repository-passwords",
		Short: "Print the passwords with which kopia's own program reads the repositories",
		Long: `Print the name, the ID and the password of each repository, from a recovery kit or from
the newest copy of the state on a storage. This contacts no manager and changes nothing.

With a password and the files of a storage, kopia's own program restores backups without
bcm. So can anyone else who gets both: store the output like the passphrase.`,
		Example: "  (umask 077; bcm manager repository-passwords --kit bcm.kit > passwords)",
		Args:    usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if flags.sources() != 1 {
				return usage.Errorf("%s needs one of --kit FILE, --storage-dir DIR or --storage-config FILE",
					cmd.CommandPath())
			}

			k, err := flags.open(cmd)
			if err != nil {
				return err
			}
			defer k.close()

			from, err := k.source()
			if err != nil {
				return err
			}

			return from.printPasswords(cmd.OutOrStdout())
		},
	}

	flags.add(cmd)

	return cmd
}

// printPasswords prints a table of all repositories, sorted by name, with their decrypted
// passwords.
func (s rebuildSource) printPasswords(w io.Writer) error {
	key, err := s.Secrets.Key()
	if err != nil {
		return err
	}

	state, err := fsm.ReadSnapshot(s.Snapshot)
	if err != nil {
		return fmt.Errorf("the state in the recovery kit: %w", err)
	}

	repositories := slices.SortedFunc(state.Repositories.All(), func(a, b *fsm.Repository) int {
		return strings.Compare(a.Name, b.Name)
	})

	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NAME\tID\tPASSWORD")

	for _, r := range repositories {
		if r.Parent != "" {
			continue // a further volume has no password of its own
		}

		password, err := pki.Open(key, "repository/"+r.ID, r.Password)
		if err != nil {
			return fmt.Errorf("the password of repository %s: %w", r.Name, err)
		}

		fmt.Fprintf(table, "%s\t%s\t%s\n", r.Name, r.ID, password)
	}

	return table.Flush()
}
