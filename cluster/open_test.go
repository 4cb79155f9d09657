package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// Files of a data directory.
const (
	metadataFile = "cluster.json"
	voteFile     = "raft.db"
	walDir       = "wal"
	walMeta      = "wal-meta.db"
)

// Each case changes the files or the configuration of a member that has run before.
func TestOpenRefuses(t *testing.T) {
	at := func(cfg *Config, parts ...string) string {
		return filepath.Join(append([]string{cfg.DataDir}, parts...)...)
	}
	tests := []struct {
		name string
		do   func(t *testing.T, cfg *Config)
		want error
		text string
	}{
		{
			name: "another cluster",
			do:   func(_ *testing.T, cfg *Config) { cfg.Cluster = "other" },
			want: raftstore.ErrOtherMember,
			text: "belongs to cluster",
		},
		{
			name: "another member",
			do:   func(_ *testing.T, cfg *Config) { cfg.ID = "other" },
			want: raftstore.ErrOtherMember,
			text: "belongs to member",
		},
		{
			name: "another log format",
			do:   func(_ *testing.T, cfg *Config) { cfg.LogStore = raftstore.Bolt },
			want: raftstore.ErrOtherMember,
			text: "has a log of type",
		},
		{
			name: "the vote is gone",
			do:   func(t *testing.T, cfg *Config) { remove(t, at(cfg, voteFile)) },
			want: raftstore.ErrLogGone,
			text: voteFile,
		},
		{
			name: "the log is gone",
			do:   func(t *testing.T, cfg *Config) { remove(t, at(cfg, walDir)) },
			want: raftstore.ErrLogGone,
			text: walDir,
		},
		{
			name: "the segments are gone",
			do:   func(t *testing.T, cfg *Config) { remove(t, at(cfg, walDir, "*.wal")) },
			want: raftstore.ErrLogGone,
			text: walDir,
		},
		{
			name: "the list of segments is gone",
			do:   func(t *testing.T, cfg *Config) { remove(t, at(cfg, walDir, walMeta)) },
			want: raftstore.ErrLogGone,
			text: walMeta,
		},
		{
			name: "the vote is damaged",
			do:   func(t *testing.T, cfg *Config) { overwrite(t, at(cfg, voteFile), 0) },
			want: raftstore.ErrDamaged,
			text: voteFile,
		},
		{
			name: "the log is altered",
			do:   func(t *testing.T, cfg *Config) { overwrite(t, at(cfg, walDir, "*.wal"), 0) },
			want: raftstore.ErrDamaged,
			text: "had reached",
		},
		{
			name: "the metadata is gone",
			do:   func(t *testing.T, cfg *Config) { remove(t, at(cfg, metadataFile)) },
			want: raftstore.ErrNoMember,
			text: metadataFile,
		},
	}

	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			w := newTestCluster(t)
			cfg, cert := w.config(t)
			cfg.LogStore = raftstore.WAL
			t.Run("before", func(t *testing.T) {
				n := start(t, cfg)
				if err := n.Bootstrap(t.Context(), w.initCommand(n, cert)); err != nil {
					t.Fatal(err)
				}
			})

			tt.do(t, &cfg)
			n, err := Open(cfg, machine.New(hclog.NewNullLogger()), nil, hclog.NewNullLogger())
			if err == nil {
				n.Close()
			}
			if !errors.Is(err, tt.want) || !strings.Contains(err.Error(), tt.text) {
				t.Errorf("%v, want %v about %s", err, tt.want, tt.text)
			}
		})
	}
}

func remove(t *testing.T, pattern string) {
	t.Helper()
	for _, path := range matches(t, pattern) {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}
}

// overwrite overwrites the beginning of a file with garbage.
func overwrite(t *testing.T, pattern string, from int64) {
	t.Helper()
	for _, path := range matches(t, pattern) {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.WriteAt([]byte(strings.Repeat("nonsense", 2048)), from)
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

func matches(t *testing.T, pattern string) []string {
	t.Helper()
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) == 0 {
		t.Fatalf("%s: no such files, %v", pattern, err)
	}

	return found
}

func TestOpenRefusesDirectoryOrPortInUse(t *testing.T) {
	w := newTestCluster(t)
	cfg, _ := w.config(t)
	n := start(t, cfg)
	_, err := Open(cfg, machine.New(hclog.NewNullLogger()), nil, hclog.NewNullLogger())
	if err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("a directory in use: %v", err)
	}

	other, _ := w.config(t)
	other.Bind = n.Address()
	_, err = Open(other, machine.New(hclog.NewNullLogger()), nil, hclog.NewNullLogger())
	if err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("a port in use: %v", err)
	}
}

func TestBootstrapOnce(t *testing.T) {
	w := newTestCluster(t)
	n, cert := w.startSingle(t)
	first := w.initCommand(n, cert)
	if err := n.Bootstrap(t.Context(), first); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("created twice: %v", err)
	}

	first.Cluster = "other"
	if err := n.Bootstrap(t.Context(), first); fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("created as another cluster: %v", err)
	}
}

func TestValidate(t *testing.T) {
	w := newTestCluster(t)
	good, _ := w.config(t)
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}

	for text, spoil := range map[string]func(*Config){
		"data directory":  func(c *Config) { c.DataDir = "" },
		"id, name":        func(c *Config) { c.Name = "" },
		"identity":        func(c *Config) { c.Identity = nil },
		`log store "x"`:   func(c *Config) { c.LogStore = "x" },
		"gossip key is":   func(c *Config) { c.GossipKeys = nil },
		"instead of 32":   func(c *Config) { c.GossipKeys = [][]byte{make([]byte, 16)} },
		"listen on":       func(c *Config) { c.Bind = "nowhere" },
		"lease":           func(c *Config) { c.LeaderLease = 2 * c.HeartbeatTimeout },
		"election":        func(c *Config) { c.ElectionTimeout = c.HeartbeatTimeout / 2 },
		"timeouts":        func(c *Config) { c.NodeTimeout = 0 },
		"disk reserve":    func(c *Config) { c.DiskReserve = -1 },
		"free space":      func(c *Config) { c.MeasureSpace = nil },
		"at least 5ms":    func(c *Config) { c.HeartbeatTimeout = 1 },
		"gossip key 2 ha": func(c *Config) { c.GossipKeys = append(c.GossipKeys, nil) },
	} {
		bad := good
		spoil(&bad)
		err := bad.Validate()
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestViewAfterStartIsNoOlderThanBefore(t *testing.T) {
	n, _ := newTestCluster(t).startSingle(t)
	for i := range 4 * maxAppendEntries {
		put := &command.PutSetting{Name: "k." + strconv.Itoa(i), Value: []byte("v")}
		if _, err := n.Apply(t.Context(), "system:test", put); err != nil {
			t.Fatal(err)
		}
	}

	before := n.state.Now().Index
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	v, err := start(t, n.cfg).View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}
	if v.Index < before {
		t.Errorf("the first view has index %d, want at least %d", v.Index, before)
	}
}
