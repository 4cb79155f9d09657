package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"bcm/agent"
	"bcm/cmd/bcm/host"
)

var markerFile = filepath.Join(host.ConfigDir, "setup.yaml")

// marker says that setup has made the manager of this host, and what is left to do.
type marker struct {
	Cluster    string `yaml:"cluster"`
	IsFinished bool   `yaml:"finished"`

	// The names of this machine's nodes and of its client. An empty storage follows the disk.
	Manager string `yaml:"manager"`
	Storage string `yaml:"storage,omitempty"`
	Worker  string `yaml:"worker"`
	Agent   string `yaml:"agent,omitempty"`
	Client  string `yaml:"client,omitempty"`

	Recovery *recoveryMarker `yaml:"recovery,omitempty"` // nil for a new grid
}

// recoveryMarker has what a recovery has learnt from the state.
type recoveryMarker struct {
	LostNodes   []string `yaml:"lost_nodes,omitempty"`   // ids of those that this machine replaces
	OtherDisks  []string `yaml:"other_disks,omitempty"`  // names of the lost machine's other fixed storages
	FormerHost  string   `yaml:"former_host,omitempty"`  // at which the nodes on other machines call the manager
	ResetsAdmin bool     `yaml:"resets_admin,omitempty"` // admin has yet to get the new password

	WasRemovable   bool     `yaml:"was_removable,omitempty"`   // the disk of the recovery, which is a fixed storage now
	RemovableDisks []string `yaml:"removable_disks,omitempty"` // names of the lost machine's other removable storages
}

// readMarker returns nil if there is no marker.
func readMarker() (*marker, error) {
	text, err := os.ReadFile(markerFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	m := new(marker)
	if err == nil {
		err = yaml.Unmarshal(text, m)
	}
	if err != nil || m.Cluster == "" {
		return nil, fmt.Errorf("%s can't be read, so setup doesn't know what it has done here: %w",
			markerFile, cmp.Or(err, errors.New("it names no cluster")))
	}

	return m, nil
}

func (m *marker) save() error {
	text, err := yaml.Marshal(m)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(host.ConfigDir, 0o755); err != nil {
		return err
	}

	return agent.WriteFile(markerFile, append([]byte("# bcm setup keeps its progress here.\n"), text...), 0o644)
}
