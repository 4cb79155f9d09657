package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"reflect"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"bcm/agent/httpscert"
	"bcm/api/forwarded"
	"bcm/api/notify"
	"bcm/cluster"
	"bcm/fsm"
	"bcm/internal/textfile"
)

// Config is the configuration file of managers and agents. Flags take precedence over the
// file, the file over the environment, and the environment over the defaults.
type Config struct {
	DataDir  string `yaml:"data_dir"`
	Name     string `yaml:"name"`      // name of the node; by default the host name
	LogLevel string `yaml:"log_level"` // trace, debug, info, warn, error
	LogJSON  bool   `yaml:"log_json"`

	Join              []string `yaml:"join"`             // join tokens and addresses of managers, in any order
	JoinFile          string   `yaml:"join_file"`        // has a token for Join, and may have addresses
	Founders          []string `yaml:"founders"`         // managers that create the cluster together
	Seeds             []string `yaml:"seeds"`            // current addresses of managers, needed if all have changed
	BootstrapExpect   int      `yaml:"bootstrap_expect"` // number of managers planned for the new cluster
	AdminPasswordFile string   `yaml:"admin_password_file"`

	Listen    Addresses `yaml:"listen"`
	Advertise Addresses `yaml:"advertise"` // addresses that others use, if they differ
	// AdvertiseHost is the host name or address that others use, for all ports that
	// Advertise does not set.
	AdvertiseHost string `yaml:"advertise_host"`

	Gossip Gossip `yaml:"gossip"`

	Roles   []string          `yaml:"roles"`
	Site    string            `yaml:"site"`
	Labels  map[string]string `yaml:"labels"`
	Slots   int               `yaml:"slots"` // maximum number of concurrent backups
	Storage Storage           `yaml:"storage"`
	Backup  Backup            `yaml:"backup"`
	Sesam   Sesam             `yaml:"sesam"`
	HTTPS   HTTPS             `yaml:"https"`

	TrustedProxies []string `yaml:"trusted_proxies"` // addresses and networks of reverse proxies
	// PathPrefix is the path below which the proxies serve the console, if they don't remove it
	// from requests.
	PathPrefix string `yaml:"path_prefix"`

	Notifications Notifications `yaml:"notifications"`

	Raft          Raft          `yaml:"raft"`
	NodeTimeout   time.Duration `yaml:"node_timeout"`
	MaxRetryPause time.Duration `yaml:"retry_within"` // longest pause after an interrupted run or a failed copy
	// FailoverAfter is how long a primary storage without a complete copy may be out; 0 for no limit.
	FailoverAfter time.Duration `yaml:"failover_after"`
	// LateRenewal is how long after expiry a node may renew its certificate; 0 for no limit.
	LateRenewal time.Duration `yaml:"late_renewal"`
}

// Addresses are the ports of a node, as host:port.
type Addresses struct {
	API     string `yaml:"api"`
	Member  string `yaml:"member"`
	Gossip  string `yaml:"gossip"`
	Storage string `yaml:"storage"`
	Metrics string `yaml:"metrics"`
	// Sesam is a manager's port for clients of SEP sesam servers, which select their server by
	// host name. There is none by default.
	Sesam string `yaml:"sesam"`
}

// Gossip lets an agent find managers by gossip.
type Gossip struct {
	KeyFile string   `yaml:"key_file"` // 32 bytes in base64
	Seeds   []string `yaml:"seeds"`
}

// Storage configures the role backup-storage.
type Storage struct {
	Dir     string        `yaml:"dir"`     // DATA_DIR/storage by default
	MinAge  time.Duration `yaml:"min_age"` // blobs must be older than this to be deleted
	Reserve int64         `yaml:"reserve"` // bytes to keep free on the disk
	// KeepDeleted is how long deleted data stays readable with --as-of.
	KeepDeleted time.Duration `yaml:"keep_deleted"`
	ScrubRate   int64         `yaml:"scrub_rate"` // bytes per second that scrubs read; 0 for no limit
	CopyRate    int64         `yaml:"copy_rate"`  // bytes per second that copies fetch; 0 for no limit

	// Removable makes the disk an additional replica of everything, which may be unmounted between its updates.
	Removable bool `yaml:"removable"`

	Bucket Bucket `yaml:"bucket"` // if it is set, Dir holds only the index, uploads and a cache
}

// Backup configures the role backup-manager.
type Backup struct {
	// Recheck is the percentage of unchanged files that each backup reads anyway and
	// compares with the stored data.
	Recheck float64 `yaml:"recheck"`
	// RestoreFolders are the folders below which users without the right data:write may restore
	// into a new or empty folder. If there are none, they only restore to the origin.
	RestoreFolders []string `yaml:"restore_folders"`
	// DrillChecks lets restore drills restore whole backups here, and run the checks of their tasks.
	DrillChecks bool `yaml:"drill_checks"`
	// ScratchDir is where restore drills make their folders; "" for DataDir/scratch.
	ScratchDir string `yaml:"scratch_dir"`
}

// Proxies returns the reverse proxies that the manager trusts.
func (c *Config) Proxies() (*forwarded.Trust, error) {
	return forwarded.New(c.TrustedProxies, c.PathPrefix)
}

// Raft has raft settings, mainly for networks with high latency.
type Raft struct {
	LogStore    string        `yaml:"log_store"` // bolt or wal; empty for what the directory has
	Heartbeat   time.Duration `yaml:"heartbeat"`
	Election    time.Duration `yaml:"election"`
	LeaderLease time.Duration `yaml:"leader_lease"`
	StableFor   time.Duration `yaml:"stable_for"` // how long a new manager must keep up before it votes
	Reserve     int64         `yaml:"reserve"`    // bytes to keep free on the disk
}

// Default returns the configuration without a file and flags.
func Default() Config {
	c := cluster.DefaultConfig()
	return Config{
		DataDir:  cmp.Or(os.Getenv("BCM_DATA_DIR"), "/var/lib/bcm"),
		LogLevel: "info",
		Listen: Addresses{
			API:     ":" + apiPort,
			Member:  ":" + MemberPort,
			Gossip:  managerGossipAddress,
			Storage: ":7446",
		},
		Slots: fsm.DefaultSlots,
		Storage: Storage{
			MinAge:      time.Hour,
			Reserve:     1 << 30,
			KeepDeleted: 72 * time.Hour,
			ScrubRate:   50 << 20,
			CopyRate:    100 << 20,
		},
		Backup: Backup{Recheck: 1, RestoreFolders: []string{"/tmp", "/var/tmp", "/srv/restore"}},
		HTTPS:  HTTPS{ACME: ACME{Challenge: httpscert.TLSALPN01}},
		Sesam:  Sesam{Reload: []string{"sm_main", "reload", "rmi"}},
		Raft: Raft{
			LogStore:    c.LogStore,
			Heartbeat:   c.HeartbeatTimeout,
			Election:    c.ElectionTimeout,
			LeaderLease: c.LeaderLease,
			StableFor:   c.StableFor,
			Reserve:     c.DiskReserve,
		},
		NodeTimeout:   c.NodeTimeout,
		MaxRetryPause: 6 * time.Hour,
		FailoverAfter: time.Hour,
		Notifications: Notifications(notify.DefaultTiming()),
	}
}

// MemberPort is the default port of managers for other nodes.
const MemberPort = "7444"

const apiPort = "7443"

// ReadFile returns the configuration of a node that has only a file, and no flags. Its name is empty unless the file
// sets one.
func ReadFile(path string) (Config, error) {
	c := Default()
	err := c.readFile(path)

	return c, err
}

// Parse is like [ReadFile] for the text of a file.
func Parse(path string, text []byte) (Config, error) {
	c := Default()
	err := c.decodeKeys(path, text, func(string) {})

	return c, err
}

// SeedAddresses returns the configured seeds, with the default port where they have none.
func (c Config) SeedAddresses() []string { return withPort(c.Seeds, MemberPort) }

// trimBrackets removes the brackets around an IPv6 address.
func trimBrackets(host string) string { return strings.TrimSuffix(strings.TrimPrefix(host, "["), "]") }

const maxConfigBytes = 1 << 20 // bytes

// readFile applies a configuration file.
func (c *Config) readFile(path string) error { return c.readKeys(path, func(string) {}) }

// readKeys is like readFile, and calls onKey with each key that the file sets.
func (c *Config) readKeys(path string, onKey func(key string)) error {
	data, err := textfile.Read(path, maxConfigBytes)
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("configuration: %w; run this as root, or, for the service, give the file to the group bcm",
			err)
	}
	if err != nil {
		return fmt.Errorf("configuration: %w", err)
	}

	return c.decodeKeys(path, data, onKey)
}

// decodeKeys applies the text of a file. Later documents in it override earlier ones.
func (c *Config) decodeKeys(path string, data []byte, onKey func(key string)) error {
	if err := textfile.CheckYAMLText(data); err != nil {
		return fmt.Errorf("configuration %s: %w", path, err)
	}

	for docs := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var doc yaml.Node
		err := docs.Decode(&doc)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("configuration %s is not YAML: %w%s", path, err, syntaxHint(data))
		}
		if err := cmp.Or(textfile.CheckYAMLSize(&doc), textfile.CheckYAMLLoss(data, &doc)); err != nil {
			return fmt.Errorf("configuration %s: %w", path, err)
		}
		if err := setFields("", &doc, reflect.ValueOf(c).Elem(), onKey); err != nil {
			return fmt.Errorf("configuration %s: %w", path, err)
		}
	}
}
