package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"bcm/agent"
	"bcm/cmd/bcm/cli/usage"
)

// options describe the grid that "bcm dev" starts.
type options struct {
	managers, backupManagers, storages, sesam int
	dir                                       string
	host                                      string
	apiPort                                   int
	demo                                      bool
	logLevel                                  string
}

// NewCommand returns the command "bcm dev".
func NewCommand() *cobra.Command {
	o := options{}
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run a complete grid on this machine, for trials, demos and tests",
		Long: `Run a complete grid on this machine, for trials, demos and tests. Each node is a
process of its own on the loopback interface. When the grid is healthy, the command
prints all addresses and credentials, and also writes them to DIR/dev.json.

Nodes that exit are not restarted automatically, so that you can kill one and watch;
restart it with: bcm dev restart NAME

Ctrl-C stops all nodes. The next start with the same directory continues the same
grid.`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.validate(); err != nil {
				return usage.Errorf("%v", err)
			}
			return run(cmd.Context(), o)
		},
	}

	f := cmd.PersistentFlags()
	f.StringVar(&o.dir, "data-dir", cmp.Or(os.Getenv("BCM_DATA_DIR"), ".dev"), "directory of the grid (BCM_DATA_DIR)")
	f = cmd.Flags()
	f.IntVar(&o.managers, "managers", 3, "number of managers: 1, 3 or 5")
	f.IntVar(&o.backupManagers, "backup-managers", 2, "number of backup managers")
	f.IntVar(&o.storages, "storages", 2, "number of storages")
	f.IntVar(&o.sesam, "sesam", 2, "number of simulated SEP sesam servers")
	f.StringVar(&o.host, "host", "127.0.0.1",
		"loopback address of all nodes; another one, such as 127.0.0.2, with its own --data-dir allows a second grid")
	f.IntVar(&o.apiPort, "api-port", 7443,
		"HTTPS port of the first manager; each further one adds 10; 0 for free ports")
	f.BoolVar(&o.demo, "demo", true,
		"add sample clients, users and tasks, run backups, and give the first five SEP sesam servers an agent")
	f.StringVar(&o.logLevel, "log-level", "info", "log level of the nodes; the logs are in DIR/NAME/log")

	cmd.AddCommand(&cobra.Command{
		Use:   "restart NAME",
		Short: "Restart a node, or start it again after it exited",
		Args:  usage.Args("NAME"),
		RunE:  func(cmd *cobra.Command, args []string) error { return restartNode(cmd.Context(), o.dir, args[0]) },
	})

	return cmd
}

func (o options) validate() error {
	inRange := func(count, limit int) bool { return count >= 0 && count <= limit }

	host, err := netip.ParseAddr(o.host)
	switch {
	case err != nil || !host.IsLoopback():
		return fmt.Errorf("--host %s: must be a loopback address, such as 127.0.0.2", o.host)
	case o.managers != 1 && o.managers != 3 && o.managers != 5:
		return fmt.Errorf("--managers %d: must be 1, 3 or 5", o.managers)
	case !inRange(o.backupManagers, 50), !inRange(o.storages, 50), !inRange(o.sesam, 200):
		return errors.New("--backup-managers and --storages must be between 0 and 50, --sesam between 0 and 200")
	case o.apiPort < 0 || o.apiPort+10*o.managers > 65535:
		return fmt.Errorf("--api-port %d: the ports of all managers must be between 0 and 65535", o.apiPort)
	}

	return nil
}

// Generous limits, for busy machines.
const (
	startTimeout = 2 * time.Minute
	stopTimeout  = 30 * time.Second
)

// run starts the grid, prints its addresses, and runs until ctx ends.
func run(ctx context.Context, o options) (err error) {
	// If the reader of the output ends first, as with "bcm dev | tee" and Ctrl-C, SIGPIPE would end
	// this process before it has stopped the nodes. Ignoring the signal would pass on to the nodes.
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)

	dir, err := filepath.Abs(o.dir)
	if err != nil {
		return err
	}

	o.dir = dir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	lock, err := agent.LockDir(dir)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	g, err := openGrid(o)
	if err != nil {
		return err
	}
	defer func() {
		fmt.Println("stopping the grid")
		err = errors.Join(err, g.stopAll())
	}()

	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()

	if err := g.start(starting); err != nil {
		return fmt.Errorf("starting the grid: %w; see the logs of the nodes in %s/*/log", err, dir)
	}
	if err := poll(ctx, startTimeout, func(context.Context) error { return g.writeDevFile() }); err != nil {
		return err
	}

	canBackUp := o.backupManagers > 0 && o.storages > 0
	if g.isNew && o.storages > 0 {
		if err := g.setPassphrase(ctx); err != nil {
			return fmt.Errorf("setting the passphrase: %w", err)
		}
	}
	if o.demo && g.isNew && canBackUp {
		if err := g.addDemoData(ctx); err != nil {
			return fmt.Errorf("creating the sample data: %w", err)
		}
	}

	g.printAccess(os.Stdout)
	return g.watch(ctx)
}
