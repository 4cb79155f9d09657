package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/pki/kit"
)

// passphraseFlag adds the flag for a passphrase file.
func passphraseFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVar(file, "passphrase-file", "",
		`file with the passphrase in its first line; "-" for standard input`)
}

// newKey returns a new key pair that is protected by a passphrase. The user types the
// passphrase twice.
func newKey(a *command.App, cmd *cobra.Command, file string) (*kit.Key, error) {
	passphrase, err := a.Password(cmd, file, "New passphrase: ", true)
	if err != nil {
		return nil, err
	}
	if err := kit.CheckPassphrase(passphrase); err != nil {
		return nil, usage.Errorf("%v", err)
	}

	key, err := kit.NewKey(passphrase)
	if err != nil {
		return nil, err
	}

	return key.Open(passphrase)
}

func recoveryKit(a *command.App) *cobra.Command {
	var file string
	var force, check bool
	cmd := &cobra.Command{
		Use:   "recovery-kit FILE",
		Short: "Save everything that a recovery needs to one encrypted file",
		Long: `Save everything that is needed to recover from the loss of all managers: the state, the
certificate authority, the secrets that managers share, and the addresses of all nodes.
The file is encrypted with a passphrase, which the command asks for twice and which never
leaves this machine. Anyone with the file and the passphrase can read every backup: store
them separately, and outside the grid.

Later, recover from the file:

    bcm manager recover --data-dir NEW --kit FILE`,
		Example: "  bcm operator recovery-kit /media/usb/bcm.kit\n" +
			"  bcm operator recovery-kit --check /media/usb/bcm.kit",
		Args: usage.Args("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if check && force {
				return usage.Errorf("--check writes no file; leave out --force")
			}
			if check {
				return checkKit(a, cmd, args[0], file)
			}

			return saveKit(a, cmd, args[0], file, force)
		},
	}

	passphraseFlag(cmd, &file)
	cmd.Flags().BoolVar(&force, "force", false, "replace FILE if it exists")
	cmd.Flags().BoolVar(&check, "check", false,
		"check an existing FILE and show what it contains; this contacts no manager")

	return cmd
}

func saveKit(a *command.App, cmd *cobra.Command, path, file string, force bool) error {
	_, err := os.Lstat(path)
	if err == nil && !force {
		return usage.Errorf("%s already exists; choose another name, or replace it with --force", path)
	}

	g, err := a.Grid()
	if err != nil {
		return err
	}

	key, err := newKey(a, cmd, file)
	if err != nil {
		return err
	}

	res, err := g.API.SaveRecoveryKit(cmd.Context(), nil, client.RecoveryKitInput{
		Recipient: key.Recipient,
		Identity:  key.Identity,
		Proof:     key.Proof(),
	})
	if err != nil {
		return err
	}
	defer res.Body.Close()

	write := command.Save
	if force {
		write = command.Replace
	}

	var c kit.Contents
	n, err := write(path, res.Body, func(f *os.File) error {
		opened, err := kit.Read(f)
		if err == nil {
			c, err = readKit(opened, key)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("saving the recovery kit: %w", err)
	}

	fmt.Fprintf(cmd.OutOrStdout(),
		"%s: %s, state at index %d\nStore the file outside the grid, and the passphrase separately.\n",
		format.Line(path), format.Size(n), c.Index)

	return nil
}

// readKit reads a kit completely, and checks that its state has the right digest.
func readKit(f *kit.File, key *kit.Key) (kit.Contents, error) {
	c, state, err := f.Open(key)
	if err != nil {
		return c, err
	}
	defer state.Close()

	v, err := fsm.ReadSnapshot(state)
	if err != nil {
		return c, fmt.Errorf("the state in the recovery kit: %w", err)
	}
	if _, err := io.Copy(io.Discard, state); err != nil {
		return c, err
	}
	if v.Digest() != c.Digest {
		return c, errors.New("the state in the recovery kit is damaged: its digest is wrong")
	}

	return c, nil
}

func checkKit(a *command.App, cmd *cobra.Command, path, file string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()

	opened, err := kit.Read(f)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	passphrase, err := a.Password(cmd, file, "Passphrase: ", false)
	if err != nil {
		return err
	}

	key, err := opened.Lock.Open(passphrase)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	c, err := readKit(opened, key)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	fields := []format.Field{
		{"Cluster", c.Cluster},
		{"Written", a.Time(c.CreatedAt)},
		{"Written by", "bcm " + c.Program},
		{"Index", fmt.Sprint(c.Index)},
		{"Digest", c.Digest},
	}

	for _, n := range c.Nodes {
		if n.Member != "" {
			fields = append(fields, format.Field{"Manager", n.Name + " at " + n.API})
		}
	}

	return format.Fields(cmd.OutOrStdout(), fields)
}
