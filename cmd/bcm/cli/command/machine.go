package command

import (
	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// MachineText names a machine as alerts do. It returns "" for nil.
func MachineText(m *client.Machine) string {
	if m == nil {
		return ""
	}
	return fsm.Machine{Host: m.Host, ID: format.Value(m.Id)}.String()
}
