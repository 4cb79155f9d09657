package setup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/client"
	"bcm/cluster"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/daemon"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/recovery"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// recoverGrid brings back the grid whose backups are on the disk. This machine takes the place of the lost one.
func (v *server) recoverGrid() error {
	if !isStore(v.target.store) {
		return usage.Errorf("%s has no backups of bcm; mount the disk of the lost machine, and give its folder\n%s",
			v.target.path, describeDisks())
	}

	if v.marker == nil {
		if err := v.rebuildManager(); err != nil {
			return err
		}
	}
	if v.dryRun {
		v.report(started, "its manager, a storage in %s, a backup manager, and the lost machine's agent",
			v.target.store)
		return v.finish(nil)
	}

	m := v.marker
	for _, step := range []func() error{
		func() error { return v.startOwnManager(m.Manager) },
		v.resetAdmin,
		v.logIn,
		v.removeLostNodes,
		v.startRecoveredStorage,
		func() error { return v.startWorker(m.Worker) },
		v.replaceClientAgent,
		func() error { return v.saveKeys(m.Storage) }, // which also shows that the storage works
		v.askAboutOtherDisks,
	} {
		if err := step(); err != nil {
			return err
		}
	}

	return v.finish(v.adviseAfterRecovery)
}

// rebuildManager writes the files of a manager from the newest copy of the state on the disk.
func (v *server) rebuildManager() error {
	chosen, err := v.chooseSecrets()
	if err != nil {
		return err
	}

	c, err := v.managerConfig()
	if err != nil {
		return err
	}

	state, err := recovery.OpenDiskCopy(v.cmd, v.target.store, v.passphraseFile)
	if err != nil {
		return err
	}
	defer state.Close()

	if err := v.checkDiskLasts(v.target); err != nil {
		return err
	}

	var rebuilt recovery.Rebuilt
	if !v.dryRun {
		v.marker, err = stage(v.manager, func(dir string) (m *marker, err error) {
			c.DataDir = dir
			rebuilt, err = state.Rebuild(v.cmd.Context(), c, v.target.formerNode, service.OnThisHost(c.Listen.Member))
			if err != nil {
				return nil, err
			}
			if err := v.checkManagersAreLost(rebuilt); err != nil {
				return nil, err
			}

			m = planRecovery(rebuilt.State, &rebuilt.Manager, v.target)
			m.Recovery.WasRemovable = rebuilt.WasRemovable
			if !m.Recovery.ResetsAdmin {
				chosen = secrets{}
			}

			return m, secretsFile(dir).Write(chosen)
		})
	}
	if err != nil {
		return err
	}

	v.report(recovered, "the grid as it was at %s", state.SavedAt().Local().Format("2006-01-02 15:04"))
	if !v.dryRun {
		rebuilt.PrintAccessToCheck(v.cmd.ErrOrStderr())
	}

	return nil
}

// checkManagersAreLost returns an error if a recovery could make two grids of one.
func (v *server) checkManagersAreLost(r recovery.Rebuilt) error {
	// The copy doesn't know a manager that has joined later.
	running, err := daemon.CallingManager(v.cmd.Context(), v.manager.Config.Listen.Member)
	if err != nil {
		return err
	}
	if len(r.Running) > 0 {
		running = r.Running[0].Addresses.API
	}

	if running != "" {
		return usage.Errorf("a manager of this grid still runs at %s, so nothing was recovered. To use the disk "+
			"in that grid, run \"bcm storage add NAME --disk %s\" there, and paste its line here. If too few managers "+
			"are left, see bcm manager recover --help", running, advice.Quote(v.target.path))
	}
	if len(r.Others) == 0 {
		return nil
	}

	var names []string
	for _, m := range r.Others {
		names = append(names, m.Name)
	}

	return v.confirm("give up the managers " + strings.Join(names, " and ") +
		", which don't answer, but may only be off")
}

// resetAdmin gives admin the new password. The old one may have been lost with the machine.
func (v *server) resetAdmin() error {
	if !v.marker.Recovery.ResetsAdmin {
		return nil
	}

	dir := v.manager.Config.DataDir
	chosen, errSecrets := secretsFile(dir).Read()
	ports, errPorts := service.LoadEndpoints(dir)
	if err := cmp.Or(errSecrets, errPorts); err != nil {
		return err
	}

	reset := cluster.PasswordReset{User: datadir.FirstAdmin, Password: chosen.Password.Text}
	err := v.await(gridTimeout, "the manager leads", func() (bool, error) {
		_, err := cluster.RequestPasswordReset(v.cmd.Context(), v.manager.Identity.Holder, ports.Member.Listen, reset)
		if fsm.CodeOf(err) == fsm.Unavailable {
			return false, nil
		}

		return true, err
	})
	if err != nil {
		return fmt.Errorf("setting the password of %s: %w", datadir.FirstAdmin, err)
	}

	v.marker.Recovery.ResetsAdmin = false
	return v.marker.save()
}

// removeLostNodes frees the names of the nodes that this machine replaces. It deletes nothing on the disk.
func (v *server) removeLostNodes() error {
	for _, id := range v.marker.Recovery.LostNodes {
		if err := v.removeNode(id); err != nil {
			return err
		}
	}

	return nil
}

func (v *server) removeNode(id string) error {
	_, err := command.Read(v.grid.API.RemoveNode(v.cmd.Context(), id, &client.RemoveNodeParams{Force: new(true)}))
	if fsm.CodeOf(err) == fsm.NotFound { // an interrupted run has removed it
		return nil
	}

	return err
}

func (v *server) startRecoveredStorage() (err error) {
	v.marker.Storage, err = v.startUsedDisk(v.marker.Storage)
	return err
}

// askAboutOtherDisks removes the lost machine's other storages if the user says that their disks are gone. The grid
// waits for these storages before it lists newer backups. --yes doesn't answer, because a disk may only be unplugged.
func (v *server) askAboutOtherDisks() error {
	if v.yes || !v.app.IsTerminal(v.cmd.InOrStdin()) {
		return nil
	}

	for _, name := range v.missingDisks() {
		answer, err := v.app.Ask(v.cmd, "Storage "+name+" was on the lost machine too. If its disk is gone for good, "+
			"backups that only it had count as lost.\nTo remove the storage, type its name; to keep it, press Enter: ")
		if err != nil || answer != name { // without an answer, the storage stays
			continue
		}
		if err := v.removeNode(name); err != nil {
			return err
		}

		v.say("Storage %s is removed, and the other copies take over.", name)
	}

	return nil
}

// missingDisks returns the names of the lost machine's fixed storages that the grid has, but that don't run here.
func (v *server) missingDisks() []string {
	return slices.DeleteFunc(slices.Clone(v.marker.Recovery.OtherDisks), func(name string) bool {
		_, _, err := v.grid.Node(v.cmd.Context(), name)
		return name == v.marker.Storage || v.hasName(name) || fsm.CodeOf(err) == fsm.NotFound
	})
}

// replaceClientAgent makes this machine the client of the lost one, so that its files can come back here.
func (v *server) replaceClientAgent() error {
	if v.marker.Client == "" {
		return nil
	}

	changed, err := v.startClientAgent(v.marker, func(in *client.EnrolmentInput) error {
		in.NoTask = new(true)
		return v.stopTasks(v.marker.Client)
	})
	if err == nil && changed {
		v.report(enrolled, "this machine as client %s", v.marker.Client)
	}

	return err
}

// stopTasks keeps the tasks of a client from backing up the empty machine. That would become their newest backup.
func (v *server) stopTasks(clientName string) error {
	ctx, api := v.cmd.Context(), v.grid.API
	ofClient, own := &[]string{clientName}, &[]string{fsm.OriginCluster}

	tasks, _, err := command.Decode[client.ListTask](api.ListTasks(ctx, &client.ListTasksParams{
		Client:  ofClient,
		Origin:  own,
		Enabled: &[]string{"true"},
		Limit:   new(command.MaxPageSize),
	}))
	if err != nil {
		return err
	}

	for _, t := range tasks.Items {
		if _, err := command.Read(api.UpdateTask(ctx, t.Id, nil, client.TaskChange{Enabled: new(false)})); err != nil {
			return err
		}
		v.report(disabled, "task %s, until its files are back", t.Name)
	}

	waiting, _, err := command.Decode[client.ListBackup](api.ListBackups(ctx, &client.ListBackupsParams{
		Client: ofClient,
		Origin: own,
		Status: &[]string{"queued", "assigned", "running", "interrupted"},
	}))
	if err != nil {
		return err
	}

	for _, b := range waiting.Items {
		_, err := command.Read(api.CancelBackup(ctx, b.Id, nil))
		if err != nil && fsm.CodeOf(err) != fsm.Conflict { // it may have ended meanwhile
			return err
		}
	}

	return nil
}

func (v *server) adviseAfterRecovery() {
	m := v.marker
	v.say("The passphrase stays the same.")
	v.say("")
	v.say("The backups are back: %s backup list", bcm())
	v.say("Any that are newer than the recovered state follow when the grid has verified them.")

	if name := advice.Quote(m.Client); m.Client != "" {
		v.say("Restore the files of the lost machine: %s restore %s FOLDER --origin", bcm(), name)
		v.say("Then let this machine back itself up again: %s task enable %s", bcm(), name)
		v.say("All older backups stay until you accept a new one: %s backup accept %s", bcm(), name)
	}

	for _, name := range v.missingDisks() {
		v.say("Storage %s was on the lost machine too. Mount its disk, and run: %s setup --recover --disk DIR",
			name, bcm())
		v.say("If that disk is gone for good, let the other copies take over: %s node remove %s --force",
			bcm(), advice.Quote(name))
	}

	v.adviseOnRemovableDisks()

	ports, err := service.LoadEndpoints(v.manager.Config.DataDir)
	former := m.Recovery.FormerHost
	if err == nil && former != "" && former != service.AdvertisedHost(ports.Member.Advertise) {
		v.say("The other machines call the grid at %s. Let that lead to this machine, or add this line to the "+
			"files /etc/bcm/agent*.yaml of each, and restart its agents: seeds: [%q]", former, ports.Member.Advertise)
	}
}
