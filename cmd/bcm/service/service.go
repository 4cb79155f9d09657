package service

import (
	"context"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/internal/dial"
)

const checkHelp = `With --check, it prints its configuration and the origin of each value, looks for mistakes,
and exits without starting or writing anything on this host. It tries a storage's bucket with a
few small objects, and says what the bucket can do.`

// Command returns a command that runs a node with its configuration.
func Command(
	use, short, long string,
	manager bool,
	run func(cmd *cobra.Command, c config.Config, log hclog.Logger) error,
) *cobra.Command {
	var check, asJSON bool
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Long:  long + "\n\n" + checkHelp,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return usage.Errorf("%s takes no arguments, got %q", use, args)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := config.Load(cmd, manager)
			if err != nil {
				return err
			}
			if check {
				return c.Check(cmd, manager, asJSON)
			}
			if asJSON {
				return usage.Errorf("--json needs --check; for a log in JSON, use --log-json")
			}

			log := NewLog(c, os.Stderr)
			excludeMemoryFromDumps(log)
			dial.Remember(c.DataDir, log.Named("dial"))
			return runService(cmd, c, manager, log, func() error { return withRemedy(c, run(cmd, c, log)) })
		},
	}

	cmd.Flags().BoolVar(&check, "check", false, "print and check the configuration, and exit")
	cmd.Flags().BoolVar(&asJSON, "json", false, "with --check: print JSON")
	config.AddFlags(cmd.Flags(), manager)

	return cmd
}

// excludeMemoryFromDumps keeps keys out of core dumps. The units do the same with CoredumpFilter,
// which containers and systemd before version 246 don't have.
func excludeMemoryFromDumps(log hclog.Logger) {
	if err := os.WriteFile("/proc/self/coredump_filter", []byte("0"), 0); err != nil {
		log.Debug("cannot exclude the memory from core dumps", "error", err)
	}
}

// reloadOnHangup reloads the configuration on SIGHUP and applies the log level, the only setting
// that can change at run time. An invalid configuration changes nothing. It returns when
// ctx ends.
func reloadOnHangup(
	ctx context.Context,
	hangup <-chan os.Signal,
	load func() (config.Config, error),
	bucket config.BucketState,
	log hclog.Logger,
) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-hangup:
		}

		c, err := load()
		if err != nil {
			log.Error("the configuration was not reloaded", "error", err)
			continue
		}

		log.SetLevel(hclog.Info) // makes the next message visible
		log.Info("configuration reloaded", "log_level", c.LogLevel)
		warnChangedBucket(bucket, c.Storage.Bucket, log)
		log.SetLevel(hclog.LevelFromString(c.LogLevel))
	}
}

// warnChangedBucket says that new settings need a restart. New keys in their file don't.
func warnChangedBucket(running config.BucketState, configured config.Bucket, log hclog.Logger) {
	state, err := configured.State()

	switch {
	case err != nil:
		log.Warn("the bucket's settings can't be used at the next start", "error", err)
	case state != running:
		log.Warn("storage.bucket or its ca_file has changed; the previous settings are still in use",
			"remedy", "check them with bcm agent --check, and restart the agent")
	}
}

// runService runs a node as a service: SIGHUP reloads the configuration, and systemd is
// notified when the node stops.
func runService(cmd *cobra.Command, c config.Config, manager bool, log hclog.Logger, run func() error) error {
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)

	ctx, cancel := context.WithCancel(cmd.Context())
	defer cancel()

	bucket, _ := c.Storage.Bucket.State() // the storage reports the error when it starts
	load := func() (config.Config, error) { return config.Load(cmd, manager) }

	go reloadOnHangup(ctx, hangup, load, bucket, log)

	notified := make(chan struct{})
	cancelNotification := context.AfterFunc(cmd.Context(), func() {
		defer close(notified)
		notifySystemd(log, "STOPPING=1")
	})
	defer func() {
		if !cancelNotification() {
			<-notified // otherwise the process might exit before the notification
		}
	}()

	return run()
}

// Permanent marks an error as one that a restart does not solve. systemd then reports the failure
// at once, instead of restarting the service every two seconds.
func Permanent(err error) error {
	if os.Getenv("NOTIFY_SOCKET") == "" {
		return err
	}
	return usage.Errorf("%v", err)
}

// Ready notifies systemd that this node is ready.
func Ready(log hclog.Logger) { notifySystemd(log, "READY=1") }

// notifySystemd sends a state to systemd (sd_notify), if systemd started this process.
func notifySystemd(log hclog.Logger, state string) {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return
	}

	var d net.Dialer
	c, err := d.DialContext(context.Background(), "unixgram", path) // names with @ are abstract sockets
	if err != nil {
		log.Warn("notifying the service manager failed", "state", state, "error", err)
		return
	}
	defer c.Close()

	if _, err := c.Write([]byte(state)); err != nil {
		log.Warn("notifying the service manager failed", "state", state, "error", err)
	}
}
