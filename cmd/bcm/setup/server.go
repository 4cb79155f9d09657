package setup

import (
	"cmp"
	"path/filepath"
	"slices"

	"bcm/internal/advice"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/host"
	"bcm/fsm"
)

// server is the machine with the manager that setup has made.
type server struct {
	*setup
	nodes
	target *disk
	marker *marker // nil until the manager has its files

	secrets secrets       // empty once setup has finished
	grid    *command.Grid // nil until a step needs it
	console string        // the fingerprint of its certificate
}

// setUpServer makes this machine a grid, recovers one on it, or adds a disk to it.
func (s *setup) setUpServer() (err error) {
	if err := checkSystemd(); err != nil {
		return err
	}

	v := &server{setup: s}
	if v.target, err = s.chooseDisk(); err != nil {
		return err
	}

	v.target.isRemovable = s.removable
	if v.nodes, err = readNodes(); err != nil {
		return err
	}
	if v.marker, err = readMarker(); err != nil {
		return err
	}
	if err := cmp.Or(v.checkHost(), v.checkRemovable(), s.checkProgram()); err != nil {
		return err
	}

	switch {
	case v.marker != nil && v.marker.IsFinished:
		return v.addDisk()
	case s.recover:
		return v.showSecretsAfter(v.recoverGrid())
	}

	return v.showSecretsAfter(v.foundGrid())
}

// chooseDisk opens the disk of --disk. Without the flag, a recovery takes the only disk that has backups.
func (s *setup) chooseDisk() (*disk, error) {
	if s.disk != "" {
		return openDisk(s.disk)
	}

	withBackups := slices.DeleteFunc(mountedDisks(), func(point string) bool {
		return !isStore(filepath.Join(point, storeFolder))
	})
	if s.recover && len(withBackups) == 1 {
		return openDisk(withBackups[0])
	}

	return nil, usage.Errorf("bcm setup needs --disk DIR, the folder at which the disk for the backups is mounted\n%s",
		describeDisks())
}

// checkHost returns an error if this machine has a grid that setup didn't make, or has lost the one that it made.
func (v *server) checkHost() error {
	manager, m := v.manager, v.marker
	isOurs := m != nil && manager.HasJoined() && manager.Identity.Cluster() == m.Cluster
	wasInterrupted := m != nil && !m.IsFinished && isStaged(manager)

	switch joined := v.joined(); {
	case isOurs || wasInterrupted:
		return v.checkSameAction()
	case m != nil && !manager.HasJoined():
		return usage.Errorf("setup has made a manager here, but %s no longer has it, so setup founds no second grid. "+
			"If that disk is not mounted, mount it. If the data is lost, run: bcm manager recover --config %s "+
			"--storage-dir %s", manager.Config.DataDir, manager.ConfigFile, v.target.store)
	case len(joined) > 0:
		return usage.Errorf("this host runs the %s of a grid already, so setup founds no other one. To add the disk, "+
			"run this where you are logged in, and paste its line here: bcm storage add NAME --disk %s",
			describeNode(joined[0].Name(), joined[0].Roles()), advice.Quote(v.target.path))
	}

	for _, service := range v.all() {
		c := service.Config
		if len(c.Join)+len(c.Founders)+c.BootstrapExpect > 0 || c.JoinFile != "" {
			return usage.Errorf("%s prepares this host for another grid; for a new one, remove join, join_file, "+
				"founders and bootstrap_expect from it", service.ConfigFile)
		}
	}

	return cmp.Or(checkUnused(manager), checkManagerPorts(v.cmd.Context(), manager))
}

// checkSameAction returns an error if an interrupted founding would continue as a recovery, or the other way round.
func (v *server) checkSameAction() error {
	switch wasRecovery := v.marker.Recovery != nil; {
	case v.marker.IsFinished || wasRecovery == v.recover:
		return nil
	case wasRecovery:
		return usage.Errorf("a recovery was interrupted here; add --recover to finish it")
	}

	return usage.Errorf("setup has begun to found a new grid here, so it recovers no other one; " +
		"finish that without --recover, or use another machine")
}

// planStorage plans the storage on the disk. Without a name, it chooses one that the grid doesn't have.
func (v *server) planStorage(managerName, name string) (agentPlan, error) {
	w := agentWish{name: name, roles: []string{fsm.RoleStorage}, disk: v.target}
	if name == "" && v.meeting(w) == nil {
		w.name = w.defaultName(managerName, v.isNameTaken)
	}

	p, err := v.planAgent(v.nodes, w, nil)
	if err != nil {
		return p, err
	}

	return p, v.checkPlannedDisk(p)
}

// isNameTaken reports whether another node has a name. A node that an interrupted run has let join keeps its own.
func (v *server) isNameTaken(name string) bool {
	if v.hasName(name) || v.grid == nil {
		return v.hasName(name)
	}

	n, _, err := v.grid.Node(v.cmd.Context(), name)
	if err != nil {
		return false // the join refuses a name that is taken after all
	}

	own, err := host.Instance(name)
	return err != nil || own.Identity == nil || own.Identity.ID() != n.Id
}

// startOwnManager installs bcm, and starts the manager whose files setup has written.
func (v *server) startOwnManager(name string) error {
	if err := v.ensureInstalled(); err != nil {
		return err
	}
	if v.manager.HasJoined() && v.manager.IsRunning(v.cmd.Context()) {
		return nil
	}

	if !v.dryRun {
		settings, err := v.advertisedHost()
		if err := cmp.Or(err, unstage(v.manager)); err != nil {
			return err
		}
		if err := v.startManager(v.manager, settings); err != nil {
			return err
		}
	}

	v.report(started, "manager %s", name)
	return nil
}

// startOwnAgent carries out the plan for an agent, with a token that root's login creates.
func (v *server) startOwnAgent(p agentPlan, createToken func() (string, error)) (changed bool, err error) {
	changed, err = v.addAgent(p, func() ([]string, error) {
		token, err := createToken()
		return []string{token, v.localAddress()}, err
	})
	if err == nil && changed && !v.dryRun {
		v.nodes, err = readNodes()
	}

	return changed, err
}

// startWithRoles starts a storage or a backup manager.
func (v *server) startWithRoles(p agentPlan) error {
	changed, err := v.startOwnAgent(p, func() (string, error) { return v.createToken(p.roles) })
	if err == nil && changed {
		v.report(started, "%s", p.describe())
		v.explainRemovable(p)
	}

	return err
}

// startWorker starts the backup manager.
func (v *server) startWorker(name string) error {
	p, err := v.planAgent(v.nodes, agentWish{name: name, roles: []string{fsm.RoleBackupManager}}, nil)
	if err != nil {
		return err
	}

	return v.startWithRoles(p)
}

// addDisk gives a finished server a further storage. It also starts the manager and the storage if they are stopped.
func (v *server) addDisk() error {
	err := forgetSecrets(v.manager.Config.DataDir)
	if err != nil && !v.dryRun {
		return err
	}

	isNew := v.meeting(agentWish{roles: []string{fsm.RoleStorage}, disk: v.target}) == nil
	if isNew && !(v.recover && isStore(v.target.store)) {
		if err := v.checkNewDisk(v.target, "If they are this grid's, add --recover to use them again"); err != nil {
			return err
		}
	}

	if err := v.startOwnManager(v.marker.Manager); err != nil {
		return err
	}

	err = v.startDisk(isNew)
	v.noteUnusedFlags()
	if err == nil && v.changes == 0 {
		v.say("nothing to do: this machine is a backup server with the disk %s; see %s status", v.target.path, bcm())
	}

	return err
}

// startDisk starts the storage of the disk on a finished server.
func (v *server) startDisk(isNew bool) error {
	if isNew && !v.dryRun {
		if err := v.logIn(); err != nil {
			return err
		}

		_, err := v.startUsedDisk(v.name)
		return err
	}

	name := ""
	if isNew {
		name = v.name
	}

	p, err := v.planStorage(v.marker.Manager, name)
	if err != nil {
		return err
	}

	return v.startWithRoles(p)
}

// noteUnusedFlags names the flags that count only for a new grid. They are no error, so that a command can be repeated.
func (v *server) noteUnusedFlags() {
	for _, f := range []struct{ name, instead string }{
		{"path", "task update " + advice.Quote(v.marker.Client) + " --path"},
		{"password-file", "user passwd"},
		{"passphrase-file", "operator state-copies set"},
	} {
		if v.cmd.Flags().Changed(f.name) && !v.recover {
			v.note("note: --%s counts only for a new grid; for a change, run: %s %s", f.name, bcm(), f.instead)
		}
	}
}
