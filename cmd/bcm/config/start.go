package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bcm/agent"
	"bcm/api/agentclient"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// CheckStart returns an error, before anything is written, if the start can't succeed:
// because of invalid input, a directory of another node, or a new node without a token
// or address.
func (c Config) CheckStart(manager bool) error {
	token, addresses, err := agentclient.SplitJoin(c.Join)
	if err != nil {
		return usage.Errorf("--join: %v", err)
	}
	if token != nil && token.Manager != manager {
		return usage.Errorf("--join: this token is for the other kind of node: " +
			"bcm manager needs one for the role cluster-manager, bcm agent one for other roles " +
			"(manager.secret and agent.secret)")
	}

	_, err = raftstore.Load(c.DataDir)
	switch {
	case err == nil && !manager:
		return fmt.Errorf("%s is the directory of a manager: start it with bcm manager, or use another directory",
			c.DataDir)
	case err != nil && !errors.Is(err, raftstore.ErrNoMember):
		return err
	}

	isNew := err != nil // a manager without a cluster
	id, err := datadir.Identity(c.DataDir)
	if err != nil {
		return err
	}

	if manager && isNew {
		if err := checkSecrets(c, id); err != nil {
			return err
		}
	}

	if id != nil && id.Cluster() != "" {
		return checkMember(c, id, token, addresses, manager)
	}
	if manager {
		return checkNewManager(c, token, addresses)
	}

	return checkNewNode(c, token, addresses)
}

// checkSecrets returns an error for a new manager in a directory with the secrets of a
// cluster. It would overwrite them, and they may be the only copy.
func checkSecrets(c Config, id *agent.Identity) error {
	path := filepath.Join(c.DataDir, datadir.SecretsFile)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}

	_, err := os.Stat(filepath.Join(c.DataDir, datadir.NewCharterFile))
	if err == nil || len(c.Join) > 0 && id != nil && id.Cluster() != "" {
		return nil // an interrupted founding or join, which can continue
	}

	return fmt.Errorf(
		"%s exists, but the directory lacks other files of a manager. "+
			"To recover the cluster, move %s to another directory, "+
			"empty %s, and see bcm manager recover --help; to start a new cluster, empty the directory",
		path, datadir.SecretsFile, c.DataDir)
}

// checkMember checks the directory of a node that has joined a grid.
func checkMember(c Config, id *agent.Identity, token *pki.Token, addresses []string, manager bool) error {
	if kind := id.Holder.Identity().Kind; manager != (kind == pki.Manager) {
		return fmt.Errorf("%s is the directory of %s %s: start it with bcm %s, or use another directory",
			c.DataDir, kind, id.Name(), kind)
	}

	if token != nil && !token.Lasting && !id.Knows(*token) && clusterOfToken(*token, addresses) != id.Cluster() {
		return fmt.Errorf(
			"%s belongs to cluster %s, but the join token is for another cluster: "+
				"to stay in this cluster, start without --join; to join the other one, stop the node, "+
				"rename the directory (keep it: it may have the only keys of backups), and start again",
			c.DataDir, id.Cluster())
	}

	if manager {
		return checkAuthorityDates(id.Holder, time.Now())
	}

	return nil
}

// checkAuthorityDates returns an error if a manager can have no valid certificate now, because the
// clock lies outside the lifetime of the cluster's authority.
func checkAuthorityDates(identity *pki.Holder, now time.Time) error {
	from, until := identity.AuthorityDates()
	switch {
	case now.Before(from):
		return fmt.Errorf("this host's clock shows %s, but the cluster's certificate authority is only valid from %s. "+
			"Set the clock if it is wrong. If the cluster was created with a clock that was ahead, "+
			"start the manager again at that time; or, if it has no backups yet, create a new one in another directory",
			table.At(now), table.At(from))
	case now.After(until):
		return fmt.Errorf("this host's clock shows %s, but the cluster's certificate authority ended at %s. "+
			"Set the clock if it is wrong", table.At(now), table.At(until))
	}

	return nil
}

func checkNewManager(c Config, token *pki.Token, addresses []string) error {
	switch {
	case len(c.Founders) > 0:
		return c.checkFounders(token)
	case len(c.Join) == 0 && c.BootstrapExpect == 0:
		return usage.Errorf(
			"%s has no cluster yet: create one with --founders or --bootstrap-expect N, "+
				"or join one with --join TOKEN,ADDRESS",
			c.DataDir)
	case len(c.Join) == 0 && len(c.Seeds)+len(c.Gossip.Seeds) > 0:
		return usage.Errorf("bootstrap_expect with seeds would create a cluster of its own on each manager. " +
			"For equal files, replace both by founders and a secret: bcm secrets create --help. " +
			"If this is the first manager, remove seeds")
	case token != nil && token.Lasting && (len(addresses) == 0 || c.BootstrapExpect > 0):
		return usage.Errorf("founders: name the managers that create the cluster, as in [manager-1, manager-2, " +
			"manager-3]; to join a running one, give its addresses in join, without bootstrap_expect")
	case len(c.Join) > 0 && token == nil:
		return usage.Errorf("--join: this manager has not joined yet and needs a join token; " +
			"create one with: bcm token create --roles cluster-manager")
	case len(c.Join) > 0 && len(addresses) == 0:
		return usage.Errorf("--join: give the address of a manager with the token (host:7443)")
	}

	return checkDiskSpace(c.DataDir, c.Raft.Reserve)
}

// checkDiskSpace returns an error if the disk is too full for a new node.
func checkDiskSpace(dir string, reserve int64) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}

	space, err := raftstore.MeasureSpace(dir)
	for errors.Is(err, fs.ErrNotExist) {
		dir = filepath.Dir(dir)
		space, err = raftstore.MeasureSpace(dir)
	}

	if err != nil {
		return err
	}

	if space.Files > 0 && space.FreeFiles < 256 {
		return fmt.Errorf(
			"the file system of %s has only %d of %d inodes left (see df -i); delete files, or use another directory",
			dir, space.FreeFiles, space.Files)
	}

	const mega = 1 << 20
	if space.Free <= reserve {
		return fmt.Errorf(
			"the disk of %s is full: %d MB are free, but %d MB must stay free (raft.reserve); "+
				"free some space, or use another directory",
			dir, space.Free/mega, reserve/mega)
	}

	return nil
}

func checkNewNode(c Config, token *pki.Token, addresses []string) error {
	switch {
	case len(c.Roles) == 0:
		return usage.Errorf("--roles: a new node needs at least one of %s, %s",
			fsm.RoleBackupManager, fsm.RoleStorage)
	case token == nil:
		return usage.Errorf("--join: this node has not joined yet and needs a join token; " +
			"create one with: bcm token create --roles …")
	case len(addresses) == 0 && c.Gossip.KeyFile == "":
		return usage.Errorf("--join: give the address of a manager with the token (host:7443), " +
			"or a gossip key and an address to start from")
	}

	return nil
}

// AgentRoles returns the roles that an agent can have.
func AgentRoles() []string {
	return slices.DeleteFunc(fsm.Roles(), func(r string) bool { return r == fsm.RoleManager })
}

// CheckRoles returns an error for roles that an agent can't have.
func CheckRoles(roles []string) error {
	for _, r := range roles {
		if known := AgentRoles(); !slices.Contains(known, r) {
			return usage.Errorf("--roles: %q is not one of %s", r, strings.Join(known, ", "))
		}
	}

	return nil
}
