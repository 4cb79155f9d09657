package config

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/cmd/bcm/cli/usage"
)

// AddFlags adds the flags of a manager or an agent to the command that runs it.
func AddFlags(f *pflag.FlagSet, manager bool) {
	f.String("config", "", "configuration file (YAML)")
	shown := Default()
	bindFlags(f, &shown, manager)
}

// bindFlags binds the flags of a process to fields of c.
func bindFlags(f *pflag.FlagSet, c *Config, manager bool) {
	f.StringVar(&c.DataDir, "data-dir", c.DataDir, "data directory of this node (BCM_DATA_DIR)")
	f.StringVar(&c.Name, "name", c.Name, "name of the node (default: the host name)")
	f.StringVar(&c.LogLevel, "log-level", c.LogLevel, "trace, debug, info, warn or error")
	f.BoolVar(&c.LogJSON, "log-json", c.LogJSON, "write the log as JSON")
	f.StringSliceVar(&c.Join, "join", c.Join,
		"a join token or secret, and addresses (host:7443) of managers, in any order (BCM_JOIN)")
	f.StringVar(&c.JoinFile, "join-file", c.JoinFile, "file with a join token or secret (BCM_JOIN_FILE)")
	f.StringSliceVar(&c.Seeds, "seed", c.Seeds,
		"present address of a manager (host:7444), if nodes can't find the managers after a change of addresses")
	f.StringVar(&c.AdvertiseHost, "advertise-host", c.AdvertiseHost,
		"host name or address that others use to reach this host (default: the address of the default route)")
	f.StringVar(&c.Site, "site", c.Site, "site of the node")
	f.StringToStringVar(&c.Labels, "label", c.Labels, "labels of the node, as key=value")

	if manager {
		f.StringSliceVar(&c.Founders, "founders", c.Founders,
			"managers that create the cluster together, with a secret from bcm secrets create (BCM_FOUNDERS)")
		f.IntVar(&c.BootstrapExpect, "bootstrap-expect", c.BootstrapExpect,
			"create a cluster, planned for this number of managers")
		f.StringVar(&c.AdminPasswordFile, "admin-password-file", c.AdminPasswordFile,
			"file with the first administrator's password (default: a generated one, which is printed)")
		f.StringVar(&c.Listen.API, "listen-api", c.Listen.API, "address for the HTTPS API and the console")
		f.StringVar(&c.Listen.Member, "listen-member", c.Listen.Member, "address for managers and nodes (mTLS)")
		f.StringVar(&c.Listen.Gossip, "listen-gossip", c.Listen.Gossip, "address for gossip (TCP and UDP)")
		f.StringVar(&c.Listen.Sesam, "listen-sesam", c.Listen.Sesam,
			"address for clients of SEP sesam servers, which are selected by host name (default: none)")
		f.StringVar(&c.Advertise.API, "advertise-api", c.Advertise.API, "address of the API for others")
		f.StringVar(&c.Advertise.Member, "advertise-member", c.Advertise.Member, "address under which others reach it")
		f.StringVar(&c.Advertise.Gossip, "advertise-gossip", c.Advertise.Gossip, "address for gossip from others")
		usage.DurationFlag(f, &c.Raft.StableFor, "stable-for", c.Raft.StableFor,
			"how long a new manager must keep up before it votes")

		return
	}

	f.StringSliceVar(&c.Roles, "roles", c.Roles, "roles of the node: "+strings.Join(AgentRoles(), ", "))
	f.IntVar(&c.Slots, "slots", c.Slots, "maximum number of concurrent backups")
	f.StringVar(&c.Listen.Storage, "listen-storage", c.Listen.Storage,
		"address for the blob service of a storage (mTLS)")
	f.StringVar(&c.Advertise.Storage, "advertise-storage", c.Advertise.Storage,
		"address of the blob service for others")
	f.StringVar(&c.Listen.Gossip, "listen-gossip", c.Listen.Gossip,
		"address for gossip (TCP and UDP), or \"\" for none; if its port is taken, a free one is used")
	f.Lookup("listen-gossip").DefValue = ":" + agentGossipPort
	f.StringVar(&c.Advertise.Gossip, "advertise-gossip", c.Advertise.Gossip, "address for gossip from others")
	f.StringVar(&c.Listen.Metrics, "listen-metrics", c.Listen.Metrics, "address for Prometheus metrics (default: none)")
	f.StringVar(&c.Storage.Dir, "storage-dir", c.Storage.Dir, "directory for blobs (default: DATA_DIR/storage)")
	f.BoolVar(&c.Storage.Removable, "removable", c.Storage.Removable, "the disk of --storage-dir is a removable one")
	f.StringVar(&c.Gossip.KeyFile, "gossip-key-file", c.Gossip.KeyFile,
		"find managers by gossip with the key in this file")
	f.StringSliceVar(&c.Gossip.Seeds, "gossip", c.Gossip.Seeds, "addresses (host:7445) to start gossip from")
}

// Load combines the defaults, the environment, the configuration file and the flags. The last one
// wins.
func Load(cmd *cobra.Command, manager bool) (Config, error) {
	c := Default()
	if err := c.readEnvironment(func(string) {}); err != nil {
		return c, usage.Errorf("%v", err)
	}

	path, err := cmd.Flags().GetString("config")
	if err != nil {
		return c, err
	}

	if path != "" {
		if err := c.readFile(path); err != nil {
			return c, usage.Errorf("%v", err)
		}
	}

	overrides := pflag.NewFlagSet("", pflag.ContinueOnError)
	bindFlags(overrides, &c, manager)
	var errs []error
	cmd.Flags().Visit(func(given *pflag.Flag) {
		if to := overrides.Lookup(given.Name); to != nil {
			errs = append(errs, copyFlag(to, given))
		}
	})

	if c.Name == "" {
		c.Name, err = os.Hostname()
		errs = append(errs, err)
	}

	c.Gossip.Seeds = withPort(c.Gossip.Seeds, managerGossipPort)
	mayJoin := cmd.Flags().Lookup("join") != nil // a recovery needs no secret
	if err := errors.Join(append(errs, c.completeJoin(mayJoin), c.validate())...); err != nil {
		return c, usage.Errorf("%v", err)
	}

	return c, nil
}

// copyFlag copies the value of a flag to another of the same type.
func copyFlag(to, from *pflag.Flag) error {
	if list, ok := from.Value.(pflag.SliceValue); ok {
		return to.Value.(pflag.SliceValue).Replace(list.GetSlice())
	}

	text := from.Value.String()
	if from.Value.Type() == "stringToString" && len(text) >= 2 {
		text = text[1 : len(text)-1] // String adds brackets that Set does not accept
	}

	return to.Value.Set(text)
}

func isLogLevel(name string) bool {
	return slices.Contains([]string{"trace", "debug", "info", "warn", "error"}, name)
}
