package setup

import (
	"cmp"
	"os"
	"slices"

	"bcm/api/agentclient"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/daemon"
	"bcm/cmd/bcm/host"
	"bcm/fsm"
	"bcm/pki"
)

// readJoin returns the join token and the addresses of managers, or nothing without a token.
func (s *setup) readJoin() ([]string, error) {
	if s.joinFile == "" {
		return config.SplitList(os.Getenv("BCM_JOIN")), nil
	}

	words, err := config.ReadJoinFile(s.joinFile)
	if err != nil {
		return nil, usage.Errorf("--join-file: %v", err)
	}

	return append(words, config.SplitList(os.Getenv("BCM_JOIN"))...), nil
}

// joinGrid installs bcm, and lets this host join with a token.
func (s *setup) joinGrid(join []string) error {
	token, addresses, err := agentclient.SplitJoin(join)
	switch {
	case err != nil:
		return usage.Errorf("%v; paste the whole line again", err)
	case token == nil || len(addresses) == 0:
		return usage.Errorf("BCM_JOIN or --join-file needs a join token and the address of a manager")
	case len(s.roles) == 0 && !token.Manager:
		return usage.Errorf("--roles is missing; paste the whole line again")
	case s.disk != "" && !slices.Contains(s.roles, fsm.RoleStorage), s.recover && s.disk == "":
		return usage.Errorf("--disk needs the role %s, and with a join token, --recover needs --disk", fsm.RoleStorage)
	case s.removable && (s.disk == "" || len(s.roles) > 1):
		return usage.Errorf("--removable needs --disk, and no other role than %s", fsm.RoleStorage)
	}

	n, err := readNodes()
	if err := cmp.Or(err, s.checkProgram()); err != nil {
		return err
	}

	if token.Manager {
		return s.joinAsManager(n, token, join)
	}

	return s.joinAsAgent(n, agentWish{name: s.name, roles: s.roles, token: token}, join)
}

func (s *setup) joinAsAgent(n nodes, w agentWish, join []string) (err error) {
	if err := config.CheckRoles(w.roles); err != nil {
		return err
	}

	if s.disk != "" {
		if w.disk, err = openDisk(s.disk); err != nil {
			return err
		}

		w.disk.isRemovable = s.removable
	}

	p, err := s.planAgent(n, w, nil)
	if err != nil {
		return err
	}

	isNewDisk := w.disk != nil && !p.service.HasConfigFile()
	if isNewDisk && !(s.recover && isStore(w.disk.store)) {
		err = s.checkNewDisk(w.disk, "If they are those of a lost storage of this grid, remove that one "+
			"(bcm storage remove NAME --force), and paste the line again with --recover at its end")
	}
	if err := cmp.Or(err, s.checkPlannedDisk(p)); err != nil {
		return err
	}

	if err := s.ensureInstalled(); err != nil {
		return err
	}

	return s.runAgent(n, p, join)
}

// checkPlannedDisk returns an error if the wished disk is not that of the storage which the host has under this name.
func (s *setup) checkPlannedDisk(p agentPlan) error {
	isConfigured := p.service.HasJoined() && p.service.HasConfigFile()
	if p.disk == nil || !isConfigured || p.disk.belongsTo(p.service) {
		return nil
	}

	return usage.Errorf("this host runs node %s already, but not on this disk at %s; give the new storage another name",
		p.name, p.disk.path)
}

// runAgent carries out the plan for an agent that has its own token, and says what the host runs now.
func (s *setup) runAgent(n nodes, p agentPlan, join []string) error {
	changed, err := s.addAgent(p, func() ([]string, error) { return join, nil })
	if err != nil {
		return err
	}

	neighbours := slices.DeleteFunc(n.joined(), func(other *host.Service) bool { return other.Unit == p.service.Unit })
	if changed {
		s.reportNeighbours(neighbours)
	}

	err = s.reportJoin(p.service, p.name, "agent", changed)
	if err != nil || !changed {
		return err
	}

	if p.has(fsm.RoleStorage) {
		s.say("Other machines must reach it on port %s.", p.storagePort())
		s.explainRemovable(p)
	}
	if p.has(fsm.RoleStorage) && !p.isRemovable() {
		s.say("For a second copy of a client's backups: bcm client update CLIENT --copies 2")
	}
	if p.has(fsm.RoleClient) {
		s.say("Backups start by their schedule. To start one now, run this on the server: bcm backup run TASK")
	}

	s.warnOfTasks(p.roles, neighbours)
	return nil
}

func (s *setup) reportNeighbours(neighbours []*host.Service) {
	for _, other := range neighbours {
		s.say("this host runs the %s, which stays as it is", describeNode(other.Name(), other.Roles()))
	}
}

// warnOfTasks says what the commands of tasks can reach, now that a node with these roles has joined its neighbours.
func (s *setup) warnOfTasks(roles []string, neighbours []*host.Service) {
	all := slices.Clone(roles)
	for _, other := range neighbours {
		all = append(all, other.Roles()...)
	}

	has := func(role string) bool { return slices.Contains(all, role) }
	runsTasks := has(fsm.RoleClient) || has(fsm.RoleBackupManager)
	if len(neighbours) == 0 || !runsTasks {
		return
	}

	switch {
	case has(fsm.RoleManager):
		s.say("Tasks run as root here, so users who may create them control the whole grid.")
	case has(fsm.RoleStorage):
		s.say("Tasks run as root here, and can reach the storage's disk.")
	}
}

// reportJoin says which service runs a node. kind is the command of its unit: manager or agent.
func (s *setup) reportJoin(service *host.Service, name, kind string, changed bool) error {
	switch {
	case s.dryRun && changed:
		s.say("node %s would join; the service %s would run it", name, service.Unit)
	case !host.HasSystemd():
		return usage.Unmetf("node %s has joined, but doesn't run yet, because this host has no systemd. "+
			"Let your init system start this as root: %s %s --config %s",
			name, host.Installed().Program, kind, service.ConfigFile)
	case changed:
		s.say("node %s has joined; the service %s runs it", name, service.Unit)
	default:
		s.say("nothing to do: node %s has joined; the service %s runs it", name, service.Unit)
	}

	return nil
}

func (s *setup) joinAsManager(n nodes, token *pki.Token, join []string) error {
	ctx, manager := s.cmd.Context(), n.manager
	settings, name, err := s.planManager(n, token)
	if err != nil {
		return err
	}

	if manager.HasJoined() && manager.IsRunning(ctx) {
		return s.reportJoin(manager, name, "manager", false)
	}
	if err := s.ensureInstalled(); err != nil {
		return err
	}

	if !s.dryRun && !manager.HasJoined() {
		c, err := manager.Config.With(settings)
		if err != nil {
			return err
		}

		c.Name, c.Join = name, join
		if err := daemon.JoinManager(ctx, c, s.log); err != nil {
			return err
		}
	}

	if !s.dryRun {
		if err := s.startManager(manager, settings); err != nil {
			return err
		}
	}

	neighbours := slices.DeleteFunc(n.joined(), func(other *host.Service) bool { return other == manager })
	s.reportNeighbours(neighbours)
	if err := s.reportJoin(manager, name, "manager", true); err != nil {
		return err
	}

	s.warnOfTasks([]string{fsm.RoleManager}, neighbours)
	return nil
}

// planManager returns the settings and the name of a manager that joins. It changes nothing.
func (s *setup) planManager(n nodes, token *pki.Token) (settings config.Settings, name string, err error) {
	manager := n.manager
	if manager.HasJoined() && manager.Identity.JoinTokenID() != token.ID {
		return nil, "", usage.Errorf("this host runs the manager %s already, and the join token was not used; "+
			"paste the line on another machine", manager.Name())
	}

	hostName, err := s.hostName()
	if err != nil {
		return nil, "", err
	}

	wish := agentWish{roles: []string{fsm.RoleManager}}
	name = cmp.Or(s.name, manager.Name(), wish.defaultName(hostName, n.hasName))

	var neighbours []*host.Service
	if !manager.IsEdited() {
		neighbours = n.joined()
	}
	if settings, err = s.advertisedHost(neighbours...); err != nil {
		return nil, "", err
	}

	if !manager.HasJoined() {
		err = checkManagerPorts(s.cmd.Context(), manager)
	}

	return settings, name, cmp.Or(err, manager.CheckSettings(settings))
}

// startManager starts the service of a manager whose files root has written.
func (s *setup) startManager(manager *host.Service, settings config.Settings) error {
	if !manager.IsEnabled(s.cmd.Context()) {
		if err := cmp.Or(manager.Configure(settings), host.GiveToServiceUser(manager.Config.DataDir)); err != nil {
			return err
		}
	}
	if !host.HasSystemd() {
		return nil
	}

	return manager.Start(s.cmd.Context())
}
