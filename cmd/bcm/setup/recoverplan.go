package setup

import (
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/recovery"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// planRecovery decides which nodes of a recovered state this machine replaces: the agents beside the rebuilt manager.
// Storages stay, since their disks come back.
func planRecovery(state *fsm.View, manager *fsm.Node, d *disk) *marker {
	r := &recoveryMarker{ResetsAdmin: mayResetAdmin(state)}
	m := &marker{Cluster: string(state.Setting(fsm.ClusterID)), Manager: manager.Name, Recovery: r}
	storage := d.formerNode

	for n := range state.Nodes.All() {
		switch {
		case n.ID == manager.ID || state.Servers.Has(n.ID):
			continue
		case n.ID == storage:
			m.Storage = n.Name
			continue
		case !recovery.WasBeside(n, manager):
			r.FormerHost = service.AdvertisedHost(manager.Addresses.Member)
			continue
		case n.IsRemovable():
			r.RemovableDisks = append(r.RemovableDisks, n.Name)
			continue
		case n.Has(fsm.RoleStorage):
			r.OtherDisks = append(r.OtherDisks, n.Name)
			continue
		case n.Has(fsm.RoleBackupManager) && m.Worker == "":
			m.Worker = n.Name
		case n.Has(fsm.RoleClient) && m.Agent == "":
			for c := range state.Clients.By("node", n.ID) {
				m.Agent, m.Client = n.Name, c.Name
			}
		default:
			continue
		}

		r.LostNodes = append(r.LostNodes, n.ID)
	}

	if m.Worker == "" {
		m.Worker = agentWish{roles: []string{fsm.RoleBackupManager}}.defaultName(manager.Name, func(name string) bool {
			_, taken := state.Nodes.Named(name)
			return taken
		})
	}

	return m
}

// mayResetAdmin reports whether a new password lets the first administrator log in, and undoes nobody's decision.
func mayResetAdmin(state *fsm.View) bool {
	admin, ok := state.Users.Named(datadir.FirstAdmin)
	return ok && admin.IsLocalSuperuser() && len(state.LoginOf(admin.ID).Factors) == 0
}
