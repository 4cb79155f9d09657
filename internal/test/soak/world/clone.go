package world

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// Clone returns a copy of a machine, with another name, ID and address. Both are off. The clone is not among the
// world's machines.
func (m *Machine) Clone() (*Machine, error) {
	config, failure := os.ReadFile(m.Config())
	clone, err := m.world.newMachine(fmt.Sprint("clone", m.world.addresses), m.Role, m.InBucket)
	if err = errors.Join(err, failure); err != nil {
		return nil, err
	}

	adapt := strings.NewReplacer(m.DataDir, clone.DataDir, m.StorageDir, clone.StorageDir, m.Address, clone.Address)

	return clone, errors.Join(
		os.WriteFile(clone.Config(), []byte(adapt.Replace(string(config))), 0o600),
		run("", "cp", "-aT", m.DataDir, clone.DataDir),
		run("", "cp", "-aT", m.StorageDir, clone.StorageDir))
}
