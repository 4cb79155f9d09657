package setup

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/host"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/pki"
)

// flags are those of "bcm setup".
type flags struct {
	disk, host, name             string
	paths, roles                 []string
	passwordFile, passphraseFile string
	joinFile                     string
	recover, update, dryRun, yes bool
	removable                    bool
}

// setup is one run of the command.
type setup struct {
	flags
	cmd *cobra.Command
	app *command.App
	log hclog.Logger

	lock    *os.File // keeps other runs away; nil in a dry run
	changes int      // the steps that were reported
}

// NewCommand returns "bcm setup".
func NewCommand() *cobra.Command {
	s := &setup{app: command.New()}
	cmd := &cobra.Command{
		Use:   "setup --disk DIR",
		Short: "Make this machine a backup server, or add a disk",
		Long: `Make this machine a backup server that keeps its backups on the disk at DIR. The command installs
bcm, starts its services, and begins the first backup of this machine. It prints the address of the
console, a password, and the passphrase that opens the backups if this machine is lost.

It needs root and systemd. It writes only into the folder bcm of the disk. Run it again to continue
after an interruption, or with another disk to add that one.

Further machines join with the line that "bcm client enroll", "bcm storage add" or "bcm node add"
prints. That line runs this command too.`,
		Example: `  sudo ./bcm setup --disk /mnt/usb --dry-run
  sudo ./bcm setup --disk /mnt/usb
  sudo bcm setup --disk /mnt/swap --removable  # adds a disk that is taken off site
  sudo ./bcm setup --disk /mnt/usb --recover   # on a new machine, after the loss of the old one
  sudo ./bcm setup --update                    # installs this program in place of an older one
  sudo bcm setup --update                      # fetches the program of the managers`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error { return s.run(cmd) },
	}

	f := cmd.Flags()
	f.StringVar(&s.disk, "disk", "", "`DIR` at which the disk for the backups is mounted")
	f.BoolVar(&s.removable, "removable", false,
		"the disk is taken off site; it gets a copy of everything whenever it is mounted")
	f.BoolVar(&s.recover, "recover", false, "bring back the grid whose backups are on the disk; needs its passphrase")
	f.BoolVar(&s.update, "update", false, "update the installed program, and restart its services")
	f.BoolVar(&s.dryRun, "dry-run", false, "only show what would be done")
	f.StringVar(&s.host, "host", "", "name or address by which other machines reach this one (default: its address)")
	f.StringVar(&s.name, "name", "", "name in the grid (default: the host name)")
	f.StringArrayVar(&s.paths, "path", nil, "folder of this machine to back up; may be repeated (default: all of it)")
	f.StringVar(&s.passwordFile, "password-file", "", "file with the password for admin (default: a generated one)")
	f.StringVar(&s.passphraseFile, "passphrase-file", "",
		"file with the passphrase (default: a generated one; --recover asks for it)")
	f.StringSliceVar(&s.roles, "roles", nil, "roles of the node that joins")
	f.StringVar(&s.joinFile, "join-file", "", "file with a join token and addresses of managers, in place of BCM_JOIN")
	command.YesFlag(cmd, &s.yes)
	command.FlagValues(cmd, "roles", fsm.Roles())
	usage.GroupFlags(cmd, "What to do", "disk", "removable", "recover", "update", "dry-run")
	usage.GroupFlags(cmd, "This machine", "name", "host")
	usage.GroupFlags(cmd, "A new grid", "path", "password-file", "passphrase-file")
	usage.GroupFlags(cmd, "Joining a grid", "roles", "join-file")

	return cmd
}

func (s *setup) run(cmd *cobra.Command) error {
	logging := config.Default()
	logging.LogLevel = "warn"
	s.cmd, s.log = cmd, service.NewLog(logging, cmd.ErrOrStderr())

	join, err := s.readJoin()
	if err != nil {
		return err
	}

	action, err := s.chooseAction(join)
	if err != nil {
		return err
	}

	if err := s.takeHost(); err != nil {
		return err
	}
	defer s.release()

	return action()
}

// chooseAction returns what the flags ask for.
func (s *setup) chooseAction(join []string) (func() error, error) {
	switch {
	case s.update:
		return s.updateProgram, s.refuseFlags("--update",
			"disk", "removable", "recover", "host", "name", "path", "password-file", "passphrase-file", "roles",
			"join-file")
	case len(join) > 0:
		return func() error { return s.joinGrid(join) }, s.refuseFlags("a join token (BCM_JOIN or --join-file)",
			"path", "password-file", "passphrase-file")
	case len(s.roles) > 0:
		return nil, usage.Errorf("--roles needs a join token; paste the whole line that bcm node add prints")
	case s.recover:
		return s.setUpServer, s.refuseFlags("--recover", "name", "path")
	}

	return s.setUpServer, nil
}

func (s *setup) refuseFlags(action string, names ...string) error {
	for _, name := range names {
		if s.cmd.Flags().Changed(name) {
			return usage.Errorf("--%s can't be combined with %s", name, action)
		}
	}

	return nil
}

// takeHost checks that this process may change the host, and keeps other runs away until [setup.release].
func (s *setup) takeHost() (err error) {
	if s.dryRun {
		return nil
	}
	if os.Geteuid() != 0 {
		return usage.Errorf("only root can install services; run the command with sudo. " +
			"To see what it would do, add --dry-run. To try bcm without installing it, run: bcm dev")
	}

	syscall.Umask(0o022) // the user bcm must reach the program and its configuration

	if s.lock, err = os.OpenFile("/run/bcm-setup.lock", os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return err
	}

	return s.await(0, "another bcm setup on this machine has ended", func() (bool, error) {
		return syscall.Flock(int(s.lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil, nil
	})
}

func (s *setup) release() { _ = s.lock.Close() } // it may be nil or closed

func checkSystemd() error {
	if host.HasSystemd() {
		return nil
	}

	return usage.Errorf("bcm setup needs systemd, which doesn't run this machine. To try bcm, run: bcm dev. " +
		`For containers, see "With Compose" in the manual`)
}

// checkName returns an error for a name that the managers would refuse.
func checkName(name string) error {
	if err := cmp.Or(fsm.CheckName(name), fsm.CheckUnambiguous(name)); err != nil {
		return usage.Errorf("%q can't name a node (%v); choose another one with --name", name, err)
	}

	return nil
}

// advertisedHost returns the setting for --host. Without the flag, a node follows the others on this machine.
func (s *setup) advertisedHost(others ...*host.Service) (config.Settings, error) {
	name := s.host
	for _, other := range others {
		name = cmp.Or(name, other.Config.AdvertiseHost)
	}

	switch {
	case name == "":
		return config.Settings{}, nil
	case s.host != "" && !pki.IsHost(strings.TrimSuffix(name, ".")):
		return nil, usage.Errorf("--host %q: write a host name or an IP address, without a port", name)
	}

	return config.Settings{"advertise_host": name}, nil
}

// hostName returns --name, or else the name of this host.
func (s *setup) hostName() (string, error) {
	name, err := os.Hostname()
	if err != nil && s.name == "" {
		return "", fmt.Errorf("%w; give a name with --name", err)
	}

	name = cmp.Or(s.name, name)
	return name, checkName(name)
}
