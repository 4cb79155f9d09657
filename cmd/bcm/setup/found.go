package setup

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"bcm/internal/advice"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/daemon"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/recovery"
	"bcm/fsm"
	"bcm/fsm/standard"
	"bcm/internal/dial"
	"bcm/pki/kit"
)

// foundGrid makes this machine a grid that backs itself up.
func (v *server) foundGrid() error {
	names, err := v.checkFounding()
	if err != nil {
		return err
	}

	if v.marker == nil {
		if err := v.createManager(names); err != nil {
			return err
		}
	}
	if err := v.startOwnManager(names.Manager); err != nil {
		return err
	}
	if err := v.setPassphrase(); err != nil {
		return err
	}

	storage, err := v.planStorage(names.Manager, "")
	if err != nil {
		return err
	}

	for _, step := range []func() error{
		func() error { return v.startWithRoles(storage) },
		func() error { return v.startWorker(names.Worker) },
		func() error { return v.enrolThisMachine(names) },
		func() error { return v.saveKeys(storage.name) },
		func() error { return v.startFirstBackup(names.Client) },
	} {
		if err := step(); err != nil {
			return err
		}
	}

	return v.finish(func() {
		v.say("Keep the passphrase elsewhere: if %s is lost, the backups are unreadable without it.", names.Manager)
		v.say("Tasks run as root on %s, so users who may create them control the whole grid.", names.Manager)
		v.say("")
		v.say("The first backup is running: %s backup watch %s", bcm(), advice.Quote(names.Client))
		v.say("Add a machine (it needs the ports %s, %s, %s): %s client enroll NAME",
			portOf(v.manager.Config.Listen.API), portOf(v.manager.Config.Listen.Member), storage.storagePort(), bcm())
	})
}

// checkFounding checks the flags and the disk, and returns the names in the new grid.
func (v *server) checkFounding() (*marker, error) {
	names := v.marker
	if names == nil {
		name, err := v.hostName()
		if err != nil {
			return nil, err
		}

		names = &marker{
			Manager: name,
			Worker:  name + "-worker",
			Agent:   name + "-agent",
			Client:  name,
		}
	}

	for _, path := range v.paths {
		_, err := os.Stat(path)
		if err != nil || !filepath.IsAbs(path) {
			return nil, usage.Errorf("--path %s: give the absolute path of a folder or file that exists",
				format.Name(path))
		}
	}

	settings, err := v.advertisedHost()
	if err := cmp.Or(err, v.manager.CheckSettings(settings)); err != nil {
		return nil, err
	}

	if v.host != "" {
		if _, err := dial.Lookup(v.cmd.Context(), v.host); err != nil {
			return nil, usage.Errorf("--host %s: this machine can't resolve that name, so its own agents could not "+
				"connect; correct it, or add it to your name server or to /etc/hosts", v.host)
		}
	}

	if v.meeting(agentWish{roles: []string{fsm.RoleStorage}, disk: v.target}) != nil {
		return names, nil
	}

	return names, v.checkNewDisk(v.target, fmt.Sprintf("To bring their grid back on this machine, add --recover "+
		"(or see bcm manager recover --storage-dir %s). For a new grid, give another folder",
		advice.Quote(v.target.store)))
}

// createManager writes the files of the first manager of a new grid.
func (v *server) createManager(names *marker) error {
	chosen, err := v.chooseSecrets()
	if err != nil || v.dryRun {
		return err
	}

	c, err := v.managerConfig()
	if err != nil {
		return err
	}

	v.marker, err = stage(v.manager, func(dir string) (*marker, error) {
		c.DataDir, c.Name = dir, names.Manager
		if err := daemon.CreateCluster(v.cmd.Context(), c, chosen.Password.Text, v.log); err != nil {
			return nil, err
		}

		id, err := datadir.Identity(dir)
		if err != nil {
			return nil, err
		}

		names.Cluster = id.Cluster()
		return names, secretsFile(dir).Write(chosen)
	})

	if calls, ok := errors.AsType[*daemon.GridCallsError](err); ok {
		return usage.Errorf("a node at %s calls a manager at this machine's address, so setup founds no second grid. "+
			"To bring its grid back, mount that grid's disk, and add --recover. For a new grid, stop that node first",
			calls.Caller)
	}

	return err
}

// managerConfig returns the configuration that the new manager will have.
func (v *server) managerConfig() (config.Config, error) {
	settings, err := v.advertisedHost()
	if err != nil {
		return config.Config{}, err
	}

	return v.manager.Config.With(settings)
}

// setPassphrase logs in, and sets the passphrase unless the grid has one.
func (v *server) setPassphrase() error {
	if v.dryRun {
		return nil
	}
	if err := v.logIn(); err != nil {
		return err
	}

	copies, err := v.stateCopies()
	if err != nil || copies.PassphraseAt != nil {
		return err
	}

	key, err := kit.NewKey(v.secrets.Passphrase.Text)
	if err != nil {
		return err
	}

	change := client.StateCopiesChange{
		Key: &client.StateKeyInput{Recipient: key.Recipient, Identity: key.Identity, Secret: key.Secret()},
	}
	_, err = command.Read(v.grid.API.ChangeStateCopies(v.cmd.Context(), nil, change))

	return err
}

// enrolThisMachine gives the machine a client like any other.
func (v *server) enrolThisMachine(names *marker) error {
	task, what := client.EnrolmentTask{}, ""
	switch {
	case len(v.paths) > 0:
		task.Paths, what = &v.paths, " ("+strings.Join(v.paths, ", ")+")"
	case v.target.path == v.target.mount.Point && v.target.path != "/": // its other files would be copied onto itself
		task.Exclude, what = &[]string{globCharacters.Replace(v.target.path) + "/*"}, " (all but "+v.target.path+")"
	}

	if patterns := v.secretFilePatterns(); len(patterns) > 0 {
		task.Exclude = new(append(format.Value(task.Exclude), patterns...))
	}

	changed, err := v.startClientAgent(names, func(in *client.EnrolmentInput) error {
		_, err := command.Read(v.grid.API.GetTask(v.cmd.Context(), names.Client, nil))
		if fsm.CodeOf(err) != fsm.NotFound {
			return err // an interrupted run has created it
		}

		in.Task, in.Zone = command.Optional(task), new(v.app.LocalZone())
		return nil
	})

	keep := standard.Retention()
	if err == nil && changed {
		v.report(enrolled, "client %s%s: %s; keeps %d days, %d weeks, %d months",
			names.Client, what, standard.Nightly, keep.Daily, keep.Weekly, keep.Monthly)
	}

	return err
}

var globCharacters = strings.NewReplacer("*", `\*`, "?", `\?`, "[", `\[`)

// startClientAgent starts the agent of this machine's client. If that has to join, prepare may complete the enrolment.
func (v *server) startClientAgent(names *marker, prepare func(*client.EnrolmentInput) error) (bool, error) {
	p, err := v.planAgent(v.nodes, agentWish{name: names.Agent, roles: []string{fsm.RoleClient}}, nil)
	if err != nil {
		return false, err
	}

	return v.startOwnAgent(p, func() (string, error) {
		in := client.EnrolmentInput{Node: &names.Agent}
		if err := prepare(&in); err != nil {
			return "", err
		}

		made, _, err := command.Decode[client.MadeJoinToken](
			v.grid.API.EnrollClient(v.cmd.Context(), names.Client, nil, in))

		return made.Token, err
	})
}

// saveKeys copies the state to the storage, and checks that a new passphrase opens that copy.
func (v *server) saveKeys(storage string) error {
	if !v.dryRun {
		if err := v.copyState(storage); err != nil {
			return err
		}
	}

	if !v.dryRun && !v.recover {
		err := recovery.CheckDiskCopy(v.target.store, v.secrets.Passphrase.Text)
		if errors.Is(err, kit.ErrPassphrase) { // somebody has set another one since setup was interrupted
			v.secrets.Passphrase = secret{}
		} else if err != nil {
			return fmt.Errorf("checking the copy of the grid's keys: %w", err)
		}
	}

	v.report(saved, "the grid's keys on %s", storage)
	return nil
}

// startFirstBackup starts the task of this machine, unless it has run.
func (v *server) startFirstBackup(task string) error {
	if v.dryRun {
		v.report(started, "the first backup")
		return nil
	}

	_, err := command.Read(v.grid.API.GetBackup(v.cmd.Context(), task, nil))
	if fsm.CodeOf(err) == fsm.NotFound {
		_, err = command.Read(v.grid.API.CreateBackup(v.cmd.Context(), nil, client.BackupInput{Task: &task}))
	}

	return err
}
