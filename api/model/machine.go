package model

import (
	"bcm/fsm"
	"bcm/fsm/placement"
)

// Machine is a computer or a container on which a node runs.
type Machine struct {
	// Host name
	Host string `json:"host"`

	// Derived from /etc/machine-id; absent if the machine has none
	ID string `json:"id,omitempty"`
}

// ShowMachine returns nil for an unknown machine.
func ShowMachine(host, id string) *Machine {
	if host == "" {
		return nil
	}
	return &Machine{host, id}
}

// TaskHome is the backup manager with which a task stays.
type TaskHome struct {
	// Name of the backup manager
	Node string `json:"node"`

	// Network file systems with all data of the task. Backup managers that see them may run it too. Absent
	// for local files and commands
	Shares []string `json:"shares,omitempty"`
}

// ShowTaskHome returns nil for a task without a home.
func ShowTaskHome(v *fsm.View, t *fsm.Task) *TaskHome {
	home := placement.HomeOf(v, t)
	if home == nil {
		return nil
	}
	return &TaskHome{NodeName(v, home.Node), home.Shares.Names()}
}
