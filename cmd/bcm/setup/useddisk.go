package setup

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"bcm/agent"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/host"
	"bcm/cmd/bcm/recovery"
	"bcm/fsm"
)

// startUsedDisk starts the storage for a disk that may have backups, and returns its name. wanted may be empty.
func (v *server) startUsedDisk(wanted string) (string, error) {
	name, err := v.settleFormerStorage(wanted)
	if err != nil {
		return "", err
	}

	p, err := v.planStorage(v.marker.Manager, name)
	if err != nil {
		return "", err
	}

	return p.name, v.startWithRoles(p)
}

// settleFormerStorage lets the storage that had the disk continue here, if a recovery has kept it. Otherwise it
// removes that lost storage, so that a new one can have its name. It returns the name for the disk's storage.
func (v *server) settleFormerStorage(wanted string) (string, error) {
	id := v.target.formerNode
	isRunningHere := v.meeting(agentWish{roles: []string{fsm.RoleStorage}, disk: v.target}) != nil
	if id == "" || isRunningHere {
		return wanted, nil
	}

	former, _, err := v.grid.Node(v.cmd.Context(), id)
	switch {
	case fsm.CodeOf(err) == fsm.NotFound:
		return wanted, nil
	case err != nil:
		return "", err
	case v.hasName(former.Name):
		return "", usage.Errorf("the backups in %s are those of this machine's storage %s; "+
			"mount the disk at its former place", v.target.store, former.Name)
	}

	v.target.isRemovable = v.target.isRemovable || former.Removable != nil

	isKept, err := v.takeKeptIdentity(former.Name, former.Id)
	switch {
	case isKept || err != nil:
		return former.Name, err
	case former.Status == string(fsm.Online) || former.Status == string(fsm.Degraded):
		return "", usage.Errorf("the backups in %s are those of storage %s, which is %s; stop it first",
			v.target.store, former.Name, former.Status)
	}

	return cmp.Or(wanted, former.Name), v.removeNode(id)
}

// takeKeptIdentity moves the identity that a recovery has kept for a storage to its service. It reports whether the
// service has it now.
func (v *server) takeKeptIdentity(name, id string) (bool, error) {
	service, err := host.Instance(name)
	if err != nil {
		return false, err
	}
	if service.Identity != nil {
		return service.Identity.ID() == id, nil // an interrupted run may have moved it
	}

	// The user bcm owns this directory, so its links must not lead root elsewhere.
	dataDir, err := os.OpenRoot(v.manager.Config.DataDir)
	if err != nil {
		return false, err
	}
	defer func() { _ = dataDir.Close() }() // it has no open files

	kept := path.Join(recovery.KeptStorages, id)
	if _, err := dataDir.Stat(kept); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err := copyIdentity(dataDir.FS(), kept, service.Config.DataDir); err != nil {
		return false, err
	}

	return true, removeIdentity(dataDir, kept)
}

// copyIdentity copies the identity from one data directory to another.
func copyIdentity(files fs.FS, from, to string) error {
	from, to = path.Join(from, datadir.IdentityDir), filepath.Join(to, datadir.IdentityDir)
	entries, err := fs.ReadDir(files, from)
	if err := cmp.Or(err, os.MkdirAll(to, 0o700)); err != nil {
		return err
	}

	for _, e := range entries { // node.json, which completes an identity, sorts last
		data, err := fs.ReadFile(files, path.Join(from, e.Name()))
		if err == nil {
			err = agent.WriteFile(filepath.Join(to, e.Name()), data, 0o600)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// removeIdentity removes a data directory that has only an identity.
func removeIdentity(root *os.Root, dir string) error {
	identity := path.Join(dir, datadir.IdentityDir)
	entries, err := fs.ReadDir(root.FS(), identity)
	for _, e := range entries {
		err = cmp.Or(err, root.Remove(path.Join(identity, e.Name())))
	}

	return cmp.Or(err, root.Remove(identity), root.Remove(dir))
}
