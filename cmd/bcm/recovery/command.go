package recovery

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/internal/advice"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// recoverFlags are the flags of "bcm manager recover" that are not part of the
// configuration.
type recoverFlags struct {
	snapshot, secrets string
	kit               kitFlags
	yes               bool
}

// NewCommand returns the command "bcm manager recover".
func NewCommand() *cobra.Command {
	var f recoverFlags
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Recover the cluster after the loss of managers",
		Long: `After the loss of most managers, stop one that is left and run this on its host.
It becomes the only manager of the same cluster, and the others are removed:

    bcm manager recover --data-dir DIR

After the loss of all managers, rebuild one in an empty directory, from a snapshot
and the secrets.json of any manager. Nodes reconnect by themselves if the new
manager has the address of a lost one:

    bcm manager recover --data-dir NEW --snapshot FILE --secrets FILE

A recovery kit contains both files. So does the directory of a storage, if the cluster
copies its state there. Both open with a passphrase:

    bcm manager recover --data-dir NEW --kit FILE
    bcm manager recover --data-dir NEW --storage-dir DIR

If the storage was in a bucket, give its configuration file. The bucket is only read:

    bcm manager recover --data-dir NEW --storage-config FILE

Run by root, it writes the files as the owner of the data directory.`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := config.Load(cmd, true)
			if err != nil {
				return err
			}

			name := "" // the default, which is the host name, must not select a manager
			if cmd.Flags().Changed("name") {
				name = c.Name
			}

			switch {
			case f.kit.isSet():
				return recoverFromKit(cmd, c, f, name)
			case f.snapshot == "" && f.secrets == "":
				return recoverSurvivor(cmd, c, f)
			case f.snapshot == "" || f.secrets == "":
				return usage.Errorf(
					"--snapshot and --secrets are needed together; leave both out to recover the manager in --data-dir")
			}

			return recoverFromSnapshot(cmd, c, f, name)
		},
	}

	shown := config.Default()
	flags := cmd.Flags()
	flags.String("config", "", "configuration file of the manager, YAML")
	flags.StringVar(&shown.DataDir, "data-dir", shown.DataDir, "directory of the manager (BCM_DATA_DIR)")
	flags.StringVar(&shown.Name, "name", "",
		"after the loss of all managers: the one to rebuild (default the one that had an address of this host)")
	flags.StringVar(&f.snapshot, "snapshot", "", "snapshot of the state, from bcm operator snapshot save")
	flags.StringVar(&f.secrets, "secrets", "", "secrets.json of any manager of the cluster")
	f.kit.add(cmd)
	flags.BoolVarP(&f.yes, "yes", "y", false, "don't ask for confirmation")

	return cmd
}

// becomeOwner makes root go on as the owner of a directory, so that the manager can read the new files. Call it
// once the sources of the recovery are open, which that user may not read.
func becomeOwner(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}

	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // a rebuild creates it
	}
	if err != nil {
		return err
	}

	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || owner.Uid == 0 {
		return nil
	}

	err = errors.Join(syscall.Setgroups(nil), syscall.Setgid(int(owner.Gid)), syscall.Setuid(int(owner.Uid)))
	if err != nil {
		return fmt.Errorf("%s belongs to user %d; run this command as that user: %w", dir, owner.Uid, err)
	}

	return nil
}

// quietLogger returns a logger for errors only, because the command prints its progress itself.
func quietLogger(c config.Config) hclog.Logger {
	log := service.NewLog(c, os.Stderr)
	log.SetLevel(hclog.Error)
	return log
}

// recoverFromSnapshot rebuilds a manager after all were lost.
func recoverFromSnapshot(cmd *cobra.Command, c config.Config, f recoverFlags, name string) error {
	s, err := datadir.ReadSecrets(f.secrets)
	if err != nil {
		return err
	}

	snapshot, err := os.Open(f.snapshot)
	if err != nil {
		return fmt.Errorf("the snapshot: %w", err)
	}
	defer snapshot.Close()

	return rebuildManager(cmd, c, rebuildSource{Snapshot: snapshot, Secrets: s}, name)
}

// rebuildManager rebuilds a manager in the data directory, and prints the next steps.
func rebuildManager(cmd *cobra.Command, c config.Config, from rebuildSource, name string) error {
	from.Name = name
	from.Addresses = fsm.Addresses{
		API:    c.Advertise.API,
		Member: c.Advertise.Member,
		Gossip: c.Advertise.Gossip,
		Sesam:  c.Advertise.Sesam,
	}

	if err := becomeOwner(c.DataDir); err != nil {
		return err
	}

	out, err := from.rebuild(c.DataDir, quietLogger(c))
	if err != nil {
		return err
	}

	w := cmd.OutOrStdout()
	fmt.Fprintf(w,
		"The newest change in the recovered state is of %s. Later changes are lost. "+
			"Backups made later are still in their repositories. The cluster adopts newer repositories when "+
			"their storages report them; bcm storage repository unknown lists those that it can't.\n",
		out.LastChange.Format(time.DateTime+" MST"))

	printNextSteps(cmd, c.DataDir, out)
	return nil
}

// The packages start the manager's service with this file and, by default, in this directory.
const (
	serviceConfig  = "/etc/bcm/bcm.yaml"
	serviceDataDir = "/var/lib/bcm"
)

// startCommand returns the command that starts the manager in dir.
func startCommand(cmd *cobra.Command, dir string) (command string, isService bool) {
	file := cmd.Flag("config").Value.String()
	if full, err := filepath.Abs(dir); err == nil {
		dir = full
	}

	_, err := os.Stat("/run/systemd/system")
	if err == nil && (dir == serviceDataDir || file == serviceConfig && !cmd.Flags().Changed("data-dir")) {
		return "systemctl enable --now bcm-manager", true
	}

	command = "bcm manager --data-dir " + advice.Quote(dir)
	if file != "" {
		command += " --config " + advice.Quote(file)
	}

	return command, false
}

// printNextSteps prints how to start the recovered manager, and how to let others join.
func printNextSteps(cmd *cobra.Command, dir string, out recoveredManager) {
	w, at := cmd.OutOrStdout(), out.Manager.Addresses
	start, isService := startCommand(cmd, dir)

	fmt.Fprintf(w, "%s is the only manager now. Nodes expect it at %s. Start it:\n\n    %s\n\n",
		out.Manager.Name, at.Member, start)
	fmt.Fprintf(w,
		"Then let two or four more managers join, each with an empty directory. The token is valid for 24 hours;\n"+
			"later, bcm token create --roles cluster-manager prints a new command:\n\n    bcm manager --join %s,%s\n\n",
		out.JoinToken, at.API)

	if isService {
		fmt.Fprintf(w, "For the service, put this line into %s instead:\n\n    join: [%s, %q]\n\n",
			serviceConfig, out.JoinToken, at.API)
	}

	printAccessToCheck(w, out.State)

	if len(out.Removed) > 0 {
		fmt.Fprintf(w,
			"Removed from the cluster: %s. To use one of them again, empty its data directory and let it join.\n",
			nodeNames(out.Removed))
	}
}

func nodeNames(nodes []fsm.Node) string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}

	slices.Sort(names)
	return strings.Join(names, ", ")
}
