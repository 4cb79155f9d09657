package setup

import (
	"os"
	"path/filepath"
	"slices"

	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// planRecovery decides which nodes of a recovered state this machine replaces: the agents beside the rebuilt manager,
// and the storage that had the disk. Other storages stay, since their disks may come back.
func planRecovery(state *fsm.View, manager *fsm.Node, d *disk) *marker {
	r := &recoveryMarker{ResetsAdmin: mayResetAdmin(state)}
	m := &marker{Cluster: string(state.Setting(fsm.ClusterID)), Manager: manager.Name, Recovery: r}
	storage := d.formerNode()

	for n := range state.Nodes.All() {
		wasOnLostMachine := n.PresentMachine().IsInstallationOf(manager.PresentMachine())

		switch {
		case n.ID == manager.ID || state.Servers.Has(n.ID):
			continue
		case n.ID == storage:
			m.Storage = n.Name
		case !wasOnLostMachine:
			r.FormerHost = service.AdvertisedHost(manager.Addresses.Member)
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

	// A repository with a further copy doesn't need the disk.
	for repository := range state.Repositories.All() {
		_, err := os.Stat(filepath.Join(d.store, "blobs", repository.ID))
		if err == nil && repository.HasData && slices.Equal(repository.Storages, []string{storage}) {
			r.Repositories = append(r.Repositories, repository.ID)
		}
	}

	return m
}

// mayResetAdmin reports whether a new password lets the first administrator log in, and undoes nobody's decision.
func mayResetAdmin(state *fsm.View) bool {
	admin, ok := state.Users.Named(datadir.FirstAdmin)
	return ok && admin.IsLocalSuperuser() && len(state.LoginOf(admin.ID).Factors) == 0
}
