package bcmtest

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/pki"
)

// SaveCluster creates a cluster whose only manager has its data in dir/manager-1, and returns the
// path of a snapshot of its state.
func SaveCluster(t *testing.T, dir string) (snapshot string) {
	t.Helper()
	data := filepath.Join(dir, "manager-1")
	id, err := datadir.OpenIdentity(data, "manager-1")
	Check(t, err)

	self := fsm.NewNode{
		ID:          id.ID(),
		Name:        id.Name(),
		Roles:       []string{fsm.RoleManager},
		Version:     "test",
		Understands: fsm.Version,
		Slots:       fsm.DefaultSlots,
		Addresses: fsm.Addresses{
			API:    "127.0.0.1:7443",
			Member: "127.0.0.1:7444",
			Gossip: "127.0.0.1:7445",
		},
	}

	Check(t, datadir.CreateCluster(data, id, self, []string{"localhost", "127.0.0.1", "manager-1"}, pki.NewBearer("")))
	first, err := datadir.PendingCreation(data)
	Check(t, err)
	entry, err := machine.NewEntry(t.Context(), "system:bootstrap", first)
	Check(t, err)
	state := machine.New(hclog.NewNullLogger())
	_, err = state.Replay(1, entry)
	Check(t, err)
	var out bytes.Buffer
	Check(t, state.Now().WriteSnapshot(&out))

	return WriteFile(t, filepath.Join(dir, "state.bcm"), out.String())
}
