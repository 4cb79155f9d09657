package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"bcm/agent"
	diskstore "bcm/agent/storage/disk"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/daemon"
	"bcm/cmd/bcm/host"
	"bcm/fsm"
)

// agentPlan says which service runs a wished agent, and with which settings.
type agentPlan struct {
	agentWish
	service  *host.Service
	settings config.Settings // for its configuration
	atJoin   config.Settings // only for joining, such as its site
}

// planAgent chooses the service for an agent, and checks that it can be configured. It changes nothing.
func (s *setup) planAgent(n nodes, w agentWish, given config.Settings) (p agentPlan, err error) {
	if err := n.checkMountPoint(w.disk); err != nil {
		return p, err
	}

	p = agentPlan{agentWish: w, service: n.meeting(w)}
	isThere := p.service != nil
	if !isThere {
		if p.service, p.name, err = s.newService(n, w); err != nil {
			return p, err
		}
	}

	if p.service.HasJoined() {
		p.name = p.service.Name()
	}
	if isThere && (p.service.IsInstance() || p.service.IsEnabled(s.cmd.Context())) {
		return p, nil // it has its configuration
	}

	if p.settings, err = s.settingsFor(n, p, given); err != nil {
		return p, err
	}

	return p, p.service.CheckSettings(p.settings)
}

// newService returns the service and the name for an agent that the host doesn't run yet.
func (s *setup) newService(n nodes, w agentWish) (*host.Service, string, error) {
	hostName, err := s.hostName()
	if err != nil {
		return nil, "", err
	}

	name := cmp.Or(w.name, w.defaultName(hostName, n.hasName))
	if first := n.agents[0]; w.mayUse(first) {
		return first, cmp.Or(w.name, first.Name(), name), nil
	}

	instance, err := host.Instance(name)
	if err == nil && instance.HasJoined() && instance.Name() != name {
		err = usage.Errorf("node %s would share the service %s with node %s; choose another name",
			name, instance.Unit, instance.Name())
	}

	return instance, name, err
}

func (s *setup) settingsFor(n nodes, p agentPlan, given config.Settings) (config.Settings, error) {
	var neighbours []*host.Service // whose advertised host an instance follows
	if p.service.IsInstance() || n.manager.HasJoined() && !p.service.IsEdited() {
		neighbours = n.joined()
	}

	settings, err := s.advertisedHost(neighbours...)
	if err != nil {
		return nil, err
	}

	if p.service.IsInstance() {
		settings["name"], settings["roles"] = p.name, p.roles
	}
	if p.disk != nil {
		settings["storage.dir"] = p.disk.store
	}
	if p.isRemovable() {
		settings["storage.removable"] = true
	}

	if p.has(fsm.RoleStorage) {
		isPlanned := func(a *host.Service) bool { return a.Unit == p.service.Unit }
		others := slices.DeleteFunc(slices.Clone(n.agents), isPlanned)
		settings["listen.storage"], err = freeStorageAddress(s.cmd.Context(), p.service.Config.Listen.Storage, others)
	}

	maps.Copy(settings, given)
	return settings, err
}

// mustJoin reports whether the agent is new, or has got a token that it has not used.
func (s *setup) mustJoin(p agentPlan) bool {
	if !p.service.HasJoined() {
		return true
	}
	if p.token == nil || p.token.Lasting {
		return false
	}

	used := p.service.Identity.JoinTokenID()
	wasInterrupted := used == "" && !p.service.IsEnabled(s.cmd.Context()) // before it could record the token

	return used != p.token.ID && !wasInterrupted
}

// addAgent lets an agent join, and starts its service. join returns the token with the addresses of managers. It
// reports whether anything was left to do.
func (s *setup) addAgent(p agentPlan, join func() ([]string, error)) (changed bool, err error) {
	ctx := s.cmd.Context()
	mustJoin := s.mustJoin(p)
	if !mustJoin && p.service.IsRunning(ctx) {
		return false, nil
	}
	if s.dryRun {
		return true, nil
	}

	if mustJoin {
		if err := s.joinAgent(p, join); err != nil {
			return false, err
		}
	}

	if p.disk != nil && !p.service.HasConfigFile() { // that file comes last
		if err := s.prepareDisk(p); err != nil {
			return false, err
		}
	}
	if err := p.service.Configure(p.settings); err != nil {
		return false, err
	}
	if !host.HasSystemd() {
		return true, nil
	}

	return true, p.service.Start(ctx)
}

func (s *setup) joinAgent(p agentPlan, join func() ([]string, error)) error {
	settings := config.Settings{}
	maps.Copy(settings, p.settings)
	maps.Copy(settings, p.atJoin)

	c, err := p.service.Config.With(settings)
	if err != nil {
		return err
	}

	c.Name, c.Roles = p.name, p.roles
	if c.Join, err = join(); err != nil {
		return err
	}

	wasMember := p.service.HasJoined()
	err = daemon.JoinAgent(s.cmd.Context(), c, s.log)
	if errors.Is(err, daemon.ErrTokenUnused) || wasMember && errors.Is(err, agent.ErrLocked) {
		return alreadyJoinedError(p.service)
	}
	if err != nil {
		return err
	}

	// systemd gives a directory of root, with all new files in it, to the user of the service.
	return errors.Join(os.Chown(c.DataDir, 0, 0), p.service.ReadIdentity())
}

// alreadyJoinedError returns the error for a token that would add an agent twice. The agent's folder may have the only
// copy of backups, so the advice leaves it alone.
func alreadyJoinedError(s *host.Service) error {
	return fmt.Errorf("this host is node %s of the grid already, and the join token was not used. "+
		"If it is meant for another machine, use it there. "+
		"If the grid has removed this node or doesn't know it, run \"systemctl stop %s\", and try again",
		s.Name(), s.Unit)
}

// prepareDisk creates the directory of a storage that has joined.
func (s *setup) prepareDisk(p agentPlan) error {
	if err := os.MkdirAll(p.disk.store, 0o700); err != nil {
		return err
	}

	if err := (diskstore.Binding{Dir: p.disk.store}).RecordOwner(p.service.Identity.ID()); err != nil {
		return err
	}
	if !host.HasSystemd() {
		return nil
	}

	mountPoint := p.disk.mount.Point
	if p.isRemovable() {
		mountPoint = ""
	}

	asRoot, err := p.service.BindToDisk(s.cmd.Context(), p.disk.store, mountPoint)
	if asRoot {
		s.note("storage %s runs as root, because the user bcm has no access to %s", p.name, p.disk.store)
	}

	return err
}

// storagePort returns the port of a planned storage.
func (p agentPlan) storagePort() string {
	address, _ := p.settings["listen.storage"].(string)
	return portOf(cmp.Or(address, p.service.Config.Listen.Storage))
}

// describe names the agent for a line of the report.
func (p agentPlan) describe() string {
	text := describeNode(p.name, p.roles)
	if p.isRemovable() {
		text = "removable " + text
	}
	if p.disk != nil {
		text += fmt.Sprintf(" in %s, %s free", p.disk.store, format.Size(p.disk.free))
	}
	if p.has(fsm.RoleStorage) && p.storagePort() != portOf(config.Default().Listen.Storage) {
		text += ", port " + p.storagePort()
	}

	return text
}
