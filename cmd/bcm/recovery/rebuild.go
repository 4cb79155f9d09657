package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/api/agentapi"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/internal/remove"
	"bcm/pki"
)

// rebuildSource is what a manager is rebuilt from after all managers were lost.
type rebuildSource struct {
	Snapshot io.Reader       // from "bcm operator snapshot save"
	Digest   string          // expected digest of the state; "" skips the check
	Secrets  datadir.Secrets // of any manager of the cluster
	// Name selects the lost manager to rebuild, whose ID and name the new one gets. If
	// empty, it is one that had an address of this host, otherwise the first.
	Name string
	// Beside is the id of a storage whose disk is here. Without Name, a manager on its machine comes first.
	Beside string
	// LocalAddress is where agents on this host reach the new manager. With it, the storages of the lost machine get
	// new keys; see [KeptStorages].
	LocalAddress string
	// Addresses of the new manager. Empty ones are taken from the lost manager.
	Addresses fsm.Addresses
}

// recoveredManager is a manager that was recovered.
type recoveredManager struct {
	Manager    fsm.Node   // the only manager now
	Removed    []fsm.Node // the managers that were removed
	LastChange time.Time  // time of the newest saved change
	State      *fsm.View  // initial state
	JoinToken  pki.Token  // lets new managers join for a day

	WasRemovable bool // the disk of the recovery was removable, and is a fixed storage now
}

// rebuild creates the only manager of the cluster in dir. It refuses the directory of
// another node, and checks the snapshot and the secrets before it writes anything.
func (s rebuildSource) rebuild(dir string, log hclog.Logger) (recoveredManager, error) {
	if err := checkNoNodeFiles(dir); err != nil {
		return recoveredManager{}, err
	}

	state := machine.New(hclog.NewNullLogger())
	if err := state.Restore(io.NopCloser(s.Snapshot)); err != nil {
		return recoveredManager{}, fmt.Errorf("the snapshot can't be used: %w", err)
	}

	v := state.Now()
	if s.Digest != "" && s.Digest != v.Digest() {
		return recoveredManager{}, errors.New("the snapshot is damaged: its state differs from the one that was saved")
	}

	ca, err := s.openCA(v)
	if err != nil {
		return recoveredManager{}, err
	}

	old, err := s.chooseManager(v)
	if err != nil {
		return recoveredManager{}, err
	}

	lock, err := agent.LockDir(dir)
	if err != nil {
		return recoveredManager{}, err
	}
	defer lock.Unlock()

	if err := checkNoNodeFiles(dir); err != nil {
		return recoveredManager{}, err
	}

	if err := removeRebuiltFiles(dir); err != nil { // the unused identity of a founder
		return recoveredManager{}, err
	}

	out, err := s.write(dir, state, ca, old, log)
	if err != nil {
		return out, errors.Join(err, removeRebuiltFiles(dir))
	}

	return out, nil
}

// rebuiltFiles lists the files and directories that a rebuild writes.
var rebuiltFiles = []string{
	datadir.IdentityDir,
	datadir.SecretsFile,
	service.EndpointsFile,
	"snapshots",
	"cluster.json",
}

// checkNoNodeFiles returns an error if a directory contains files of a node. A manager that has only waited for
// its cluster has nothing to lose.
func checkNoNodeFiles(dir string) error {
	id, err := datadir.Identity(dir)
	neverJoined := err == nil && id != nil && id.Cluster() == ""

	for _, name := range append([]string{datadir.NewCharterFile}, rebuiltFiles...) {
		if name == datadir.IdentityDir && neverJoined {
			continue
		}

		path := filepath.Join(dir, name)
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("%s already exists and is not overwritten; use an empty directory", path)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	return nil
}

// removeRebuiltFiles removes the files of a failed rebuild.
func removeRebuiltFiles(dir string) error {
	var errs []error
	for _, name := range rebuiltFiles {
		errs = append(errs, remove.Tree(filepath.Join(dir, name)))
	}
	return errors.Join(errs...)
}

// openCA opens the certificate authority in the state with the cluster key.
func (s rebuildSource) openCA(v *fsm.View) (*pki.CA, error) {
	key, err := s.Secrets.Key()
	if err != nil {
		return nil, err
	}
	if v.Setting(fsm.ClusterID) == nil {
		return nil, errors.New("the snapshot is empty: it was saved before the cluster was created; use a newer one")
	}

	sealed, err := pki.Open(key, "setting/"+fsm.CAKey, v.Setting(fsm.CAKey))
	if err != nil {
		return nil, fmt.Errorf("the secrets don't open the snapshot: use the %s of a manager of cluster %s",
			datadir.SecretsFile, v.Setting(fsm.ClusterID))
	}

	return pki.ParseCA(v.Setting(fsm.CACertificate), sealed)
}

// chooseManager chooses the lost manager to rebuild.
func (s rebuildSource) chooseManager(v *fsm.View) (fsm.Node, error) {
	var managers []fsm.Node
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		managers = append(managers, *m)
	}

	if len(managers) == 0 {
		return fsm.Node{}, errors.New("the snapshot names no manager")
	}

	slices.SortFunc(managers, func(a, b fsm.Node) int { return cmp.Compare(a.Name, b.Name) })
	if s.Name != "" {
		i := slices.IndexFunc(managers, func(m fsm.Node) bool { return m.Name == s.Name || m.ID == s.Name })
		if i < 0 {
			return fsm.Node{}, usage.Errorf("--name: the snapshot has no manager %q; its managers are %s",
				s.Name, nodeNames(managers))
		}

		return managers[i], nil
	}

	neighbour, ok := v.Nodes.Get(s.Beside)
	for _, m := range managers {
		if ok && m.PresentMachine().IsInstallationOf(neighbour.PresentMachine()) {
			return m, nil
		}
	}

	for _, m := range managers {
		if isLocalAddress(m.Addresses.Member) {
			return m, nil
		}
	}

	return managers[0], nil
}

// isLocalAddress reports whether an address belongs to this host.
func isLocalAddress(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}

	name, err := os.Hostname()
	if err == nil && name == host {
		return true
	}

	own, err := net.InterfaceAddrs()
	return err == nil && slices.ContainsFunc(own, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.String() == host
	})
}

// write creates the files of the manager. Its metadata comes last, because it marks the
// directory as that of a member.
func (s rebuildSource) write(
	dir string,
	state *machine.FSM,
	ca *pki.CA,
	old fsm.Node,
	log hclog.Logger,
) (out recoveredManager, err error) {
	at := s.endpoints(old)
	id, err := agent.ReplaceIdentity(filepath.Join(dir, datadir.IdentityDir), old.ID, old.Name)
	if err != nil {
		return out, err
	}

	csr, err := id.SigningRequest()
	if err != nil {
		return out, err
	}

	now := time.Now()
	self := pki.Identity{
		Cluster: ca.Cluster(),
		Kind:    pki.Manager,
		ID:      old.ID,
		Roles:   []string{fsm.RoleManager},
	}

	cert, err := ca.Sign(csr, self, at.CertificateHosts(old.Name), now, pki.ManagerLifetime)
	if err != nil {
		return out, err
	}

	row, err := agentapi.CertificateRow(cert, old.ID, self.Roles)
	if err != nil {
		return out, err
	}

	storages, err := s.keepStorages(dir, state.Now(), ca, old)
	if err != nil {
		return out, err
	}

	out = recoveredManager{
		Manager:    old,
		Removed:    managersExcept(state.Now(), old.ID),
		LastChange: state.Now().At.Time(),
		JoinToken:  pki.NewToken(true, ca.Pin()),

		WasRemovable: state.Now().IsRemovable(s.Beside),
	}

	recovery := machine.Recovery{
		Manager:     old.ID,
		Certificate: &row,
		At:          table.At(now),
		Storages:    storages,
		Disk:        s.Beside,
	}
	if s.LocalAddress == "" { // bcm setup shows no token
		recovery.Token = createJoinTokenCommand(out.JoinToken, len(out.Removed))
	}

	out.State, err = state.Recover(recovery)
	if err != nil {
		return out, err
	}

	secrets := s.Secrets
	secrets.Seeds = nil
	secrets.Authority = datadir.AuthorityOf(out.State)

	err = errors.Join(id.Accept(ca.Cluster(), cert, ca.CertPEM(), nil), secrets.Save(dir), at.Save(dir))
	if err != nil {
		return out, err
	}

	return out, raftstore.CreateFromState(dir, raftstore.Metadata{
		Cluster: ca.Cluster(),
		ID:      old.ID,
		Name:    old.Name,
	}, out.State, log)
}

// endpoints returns the ports of the lost manager with the addresses of the new one.
func (s rebuildSource) endpoints(old fsm.Node) (at service.Endpoints) {
	ports := []struct {
		to                   *service.Endpoint
		previous, configured string
	}{
		{&at.API, old.Addresses.API, s.Addresses.API},
		{&at.Member, old.Addresses.Member, s.Addresses.Member},
		{&at.Gossip, old.Addresses.Gossip, s.Addresses.Gossip},
		{&at.Sesam, old.Addresses.Sesam, s.Addresses.Sesam},
	}

	for _, p := range ports {
		advertise := cmp.Or(p.configured, p.previous)
		if _, port, err := net.SplitHostPort(advertise); err == nil {
			*p.to = service.Endpoint{Listen: ":" + port, Advertise: advertise}
		}
	}

	return at
}

// joinTokenTTL is how long other managers can join with the token of a recovery.
const joinTokenTTL = fsm.MaxJoinTTL

// createJoinTokenCommand returns the command that saves a join token for managers.
func createJoinTokenCommand(t pki.Token, lost int) *command.CreateToken {
	return &command.CreateToken{
		ID:    t.ID,
		Kind:  fsm.JoinToken,
		Name:  "recovery",
		Hash:  t.Hash(),
		Roles: []string{fsm.RoleManager},
		Uses:  max(2, lost),
		TTL:   joinTokenTTL,
	}
}

// managersExcept lists the managers in a state except one.
func managersExcept(v *fsm.View, id string) (all []fsm.Node) {
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		if m.ID != id {
			all = append(all, *m)
		}
	}

	return all
}
