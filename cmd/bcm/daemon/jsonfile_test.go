package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/agent"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/dev"
	"bcm/cmd/bcm/service"
	"bcm/internal/jsonfile"
)

// JSON files keep unknown fields from newer versions, and are rejected if their format is
// newer.
func TestFilesOfNewerVersions(t *testing.T) {
	const endpoints = `{"format": 1, "api": {"listen": "127.0.0.1:7443", "later": "kept"}, "pid": 1}`

	t.Parallel()
	dir := t.TempDir()
	bcmtest.Check(t, os.Mkdir(filepath.Join(dir, datadir.IdentityDir), 0o700))

	for _, c := range []struct {
		name    string
		content string // with fields that this version does not know
		rewrite func() error
	}{
		{
			name:    datadir.SecretsFile,
			content: `{"format": 1, "cluster_key": "AA==", "gossip_keys": [], "later": "kept"}`,
			rewrite: func() error {
				s, err := datadir.LoadSecrets(dir)
				s.Seeds = []string{"host:1"}
				return errors.Join(err, s.Save(dir))
			},
		},
		{
			name:    service.EndpointsFile,
			content: endpoints,
			rewrite: func() error {
				return service.Endpoints{API: service.Endpoint{Listen: "127.0.0.1:7443"}, PID: 2}.Save(dir)
			},
		},
		{
			name:    "state.json",
			content: `{"format": 1, "members": [{"name": "manager-1", "pid": 1, "later": "kept"}]}`,
			rewrite: func() error {
				s, err := dev.LoadState(dir)
				if err == nil {
					s.Nodes[0].PID = 2
				}
				return errors.Join(err, s.Save(dir))
			},
		},
		{
			name:    dev.FileName,
			content: `{"format": 1, "managers": [{"name": "manager-1", "pid": 1, "later": "kept"}]}`,
			rewrite: func() error {
				return dev.PublishPIDs(dir, dev.State{Nodes: []*dev.Node{{Name: "manager-1", PID: 2}}})
			},
		},
		{
			name:    filepath.Join(datadir.IdentityDir, "node.json"),
			content: `{"format": 1, "id": "n", "name": "old", "later": "kept"}`,
			rewrite: func() error {
				_, err := agent.OpenIdentity(filepath.Join(dir, datadir.IdentityDir), "new")
				if errors.Is(err, os.ErrNotExist) { // the key is missing, which is only noticed after writing the file
					return nil
				}
				return err
			},
		},
		{
			name:    "cluster.json",
			content: `{"format": 1, "cluster": "c", "id": "i", "name": "n", "later": "kept"}`,
			rewrite: func() error {
				_, err := raftstore.Load(dir)
				return err
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := bcmtest.WriteFile(t, filepath.Join(dir, c.name), c.content)
			bcmtest.Check(t, c.rewrite())
			data, err := os.ReadFile(path)
			if err != nil ||
				!strings.Contains(string(data), `"later": "kept"`) ||
				!strings.Contains(string(data), `"format": 1`) {
				t.Errorf("it became %s, %v", data, err)
			}

			newer := strings.Replace(c.content, `"format": 1`, `"format": 99`, 1)
			bcmtest.WriteFile(t, path, newer)
			err = c.rewrite()
			if !errors.Is(err, jsonfile.ErrNewer) ||
				!strings.Contains(err.Error(), "install that version") ||
				!strings.Contains(err.Error(), path) {
				t.Errorf("a newer format: %v", err)
			}

			data, err = os.ReadFile(path)
			if err != nil || string(data) != newer {
				t.Errorf("a newer file became %s, %v", data, err)
			}
		})
	}
}
