package recovery

import (
	"path/filepath"
	"time"

	"bcm/agent"
	"bcm/api/agentapi"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/pki"
)

// KeptStorages is the folder of a rebuilt manager with a data directory for each storage of the lost machine, by
// its id. A storage that starts with it is the same node as before. A new node could find that its repositories
// have meanwhile gone to another storage, which lacks their data.
const KeptStorages = "kept-storages"

// WasBeside reports whether a node ran on the machine of a manager. A new storage may have only its address yet.
func WasBeside(n, manager *fsm.Node) bool {
	if n.PresentMachine().IsKnown() || n.Addresses.Storage == "" {
		return n.PresentMachine().IsInstallationOf(manager.PresentMachine())
	}

	return service.AdvertisedHost(n.Addresses.Storage) == service.AdvertisedHost(manager.Addresses.Member)
}

// keepStorages gives the storages of the lost machine new keys, and returns their certificates.
func (s rebuildSource) keepStorages(dir string, v *fsm.View, ca *pki.CA, manager fsm.Node) ([]fsm.Certificate, error) {
	if s.LocalAddress == "" {
		return nil, nil
	}

	var all []fsm.Certificate
	for _, n := range v.AllStorages() {
		hasDisk := !n.InBucket() && !n.Has(fsm.RoleManager)
		if !hasDisk || !WasBeside(n, &manager) && n.ID != s.Beside {
			continue
		}

		row, err := writeAgentIdentity(filepath.Join(dir, KeptStorages, n.ID), n, ca,
			fsm.Peer{ID: manager.ID, Address: s.LocalAddress})
		if err != nil {
			return nil, err
		}

		all = append(all, row)
	}

	return all, nil
}

func writeAgentIdentity(dir string, n *fsm.Node, ca *pki.CA, manager fsm.Peer) (fsm.Certificate, error) {
	id, err := agent.ReplaceIdentity(filepath.Join(dir, datadir.IdentityDir), n.ID, n.Name)
	if err != nil {
		return fsm.Certificate{}, err
	}

	csr, err := id.SigningRequest()
	if err != nil {
		return fsm.Certificate{}, err
	}

	subject := pki.Identity{
		Cluster: ca.Cluster(),
		Kind:    pki.Agent,
		ID:      n.ID,
		Roles:   n.Allowed,
	}

	cert, err := ca.Sign(csr, subject, nil, time.Now(), pki.AgentLifetime)
	if err == nil {
		err = id.Accept(ca.Cluster(), cert, ca.CertPEM(), []fsm.Peer{manager})
	}
	if err != nil {
		return fsm.Certificate{}, err
	}

	return agentapi.CertificateRow(cert, n.ID, n.Allowed)
}
