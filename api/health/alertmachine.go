package health

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// checkSharedMachines reports copies on one machine that the grid can't move apart, once for each storage.
func (a *collector) checkSharedMachines() {
	v := a.View
	clients, twins := map[string][]string{}, map[string]*fsm.Node{}
	for r := range v.Repositories.All() {
		if !r.HasData || len(r.Storages) < 2 || !a.Sees(r) {
			continue
		}
		if n, twin := placement.SharedMachine(v, r); n != nil {
			if twin.Name < n.Name {
				n, twin = twin, n
			}
			clients[n.ID], twins[n.ID] = append(clients[n.ID], a.clientsOf(r)...), twin
		}
	}

	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if twins[n.ID] == nil || !a.Sees(n) || !hasOtherMachine(v, n) {
			continue
		}

		names := slices.Compact(slices.Sorted(slices.Values(clients[n.ID])))
		a.add(problem{
			severity: notice,
			kind:     alerttype.CopiesOnOneMachine,
			impact:   ImpactOther,
			object:   model.ObjectOf(v.Nodes.Name(), n.ID, n.Name),
			harm:     "The loss of one machine would destroy two copies of the data of " + joinNames(names),
			cause:    fmt.Sprintf("%s and %s are on the same machine", n.Name, twins[n.ID].Name),
			nextStep: "Add a disk with enough room on another machine, and the grid moves a copy there. " +
				"See why the present storages don't get it",
			command: "bcm client explain " + advice.Quote(names[0]),
		})
	}
}

// hasOtherMachine reports whether the grid is known to be more than a trial on the machine of one storage.
func hasOtherMachine(v *fsm.View, storage *fsm.Node) bool {
	for n := range v.Nodes.All() {
		isComparable := n.Addresses.Storage != "" || n.Machine.ID != "" && storage.Machine.ID != ""
		if isComparable && !n.InBucket() && !placement.SameMachine(n, storage) {
			return true
		}
	}

	return false
}
