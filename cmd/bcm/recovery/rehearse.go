package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/pki/kit"
)

// rehearseCommand is a hidden command that the leader runs.
const rehearseCommand = "rehearse"

// Rehearse recovers a manager from a kit in a new directory, in a separate process: a large state
// would double the memory of the leader.
func Rehearse(ctx context.Context, file string, key *kit.Key, dir string, nodes fsm.Trust) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, program, "manager", rehearseCommand, file, dir,
		"--roots="+nodes.Roots, "--signer="+nodes.Signer)
	cmd.Stdin = strings.NewReader(key.Secret()) // other users can see arguments
	cmd.WaitDelay = 10 * time.Second
	out, err := cmd.CombinedOutput()

	_, failed := errors.AsType[*exec.ExitError](err)
	if failed && len(out) > 0 {
		return errors.New(strings.TrimPrefix(strings.TrimSpace(string(out)), "bcm: "))
	}
	if err != nil { // killed, for example for lack of memory
		return fmt.Errorf("the recovery process failed: %w", err)
	}

	return nil
}

// NewRehearseCommand returns the command that [Rehearse] runs.
func NewRehearseCommand() *cobra.Command {
	var nodes fsm.Trust
	cmd := &cobra.Command{
		Use:    rehearseCommand + " KIT DIR",
		Short:  "Recover a manager from a kit whose private key is on standard input, and compare it with the kit",
		Hidden: true,
		Args:   usage.Args("KIT", "DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			secret, err := io.ReadAll(io.LimitReader(cmd.InOrStdin(), 1<<10))
			if err != nil {
				return err
			}

			return rehearseInProcess(args[0], args[1], nodes, func(l kit.Lock) (*kit.Key, error) {
				return l.WithSecret(string(secret))
			})
		},
	}

	cmd.Flags().StringVar(&nodes.Roots, "roots", "", "ids of the roots that the nodes trust")
	cmd.Flags().StringVar(&nodes.Signer, "signer", "", "id of the root that has signed the certificates of the nodes")

	return cmd
}

// rehearseInProcess recovers a manager in a new directory, and checks the state that it would start
// with.
func rehearseInProcess(path, dir string, nodes fsm.Trust, unlock unlocker) error {
	k, err := openKit(path, unlock)
	if err != nil {
		return err
	}
	defer k.close()

	from, err := k.source()
	if err != nil {
		return err
	}

	recovered, err := from.rebuild(dir, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	if _, err := datadir.LoadSecrets(dir); err != nil {
		return err
	}

	files, err := filename.Glob(filepath.Join(dir, "snapshots"), "*/state.bin")
	if err != nil {
		return err
	}
	if len(files) != 1 {
		return fmt.Errorf("the recovered manager has %d snapshots instead of one", len(files))
	}

	f, err := os.Open(files[0])
	if err != nil {
		return err
	}
	defer f.Close()

	v, err := fsm.ReadSnapshot(f)
	if err != nil {
		return fmt.Errorf("the state of the recovered manager: %w", err)
	}
	if v.Digest() != recovered.State.Digest() {
		return errors.New("the state on the recovered manager's disk differs from the one that was written")
	}

	root := v.Setting(fsm.CACertificate)
	return checkTrust(cmp.Or(v.WantedTrust(), fsm.TrustIn(root, root)), nodes)
}

// checkTrust returns an error unless a manager and the nodes accept each other's certificates.
// The trust of the nodes is zero if the CA has never changed.
func checkTrust(manager, nodes fsm.Trust) error {
	accepts := func(a, b fsm.Trust) bool { return slices.Contains(strings.Fields(a.Roots), b.Signer) }
	if nodes == (fsm.Trust{}) || accepts(nodes, manager) && accepts(manager, nodes) {
		return nil
	}

	return errors.New("the nodes would refuse a manager from this copy, because the CA has been rotated since; " +
		"make a new one with bcm operator state-copies copy")
}
