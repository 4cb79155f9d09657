package setup

import (
	"cmp"

	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
)

// finish prints how to use the grid, and then records that setup is complete. An interruption in between only shows
// the secrets twice.
func (v *server) finish(advise func()) error {
	if v.dryRun {
		v.say("This was a dry run: nothing has changed.")
		return nil
	}

	ports, err := service.LoadEndpoints(v.manager.Config.DataDir)
	if err != nil {
		return err
	}

	v.say("")
	v.say("Console     https://%s (your browser will warn; SHA-256 %s)", ports.API.Advertise, v.console)
	v.showSecrets()
	advise()

	v.marker.IsFinished, v.secrets = true, secrets{}
	return cmp.Or(v.marker.save(), forgetSecrets(v.manager.Config.DataDir))
}

func (v *server) showSecrets() {
	if v.secrets.Password.Text != "" {
		v.say("Login       %s  %s", datadir.FirstAdmin, v.secrets.Password)
	}
	if v.marker.Recovery == nil {
		v.say("Passphrase  %s", v.secrets.Passphrase)
	}
}

// showSecretsAfter prints the secrets if a step has failed after the grid has got them. It returns the step's error.
func (v *server) showSecretsAfter(err error) error {
	if err == nil || v.secrets == (secrets{}) {
		return err
	}

	v.say("")
	v.showSecrets()
	v.say("Setup is not complete. The same command continues it.")

	return err
}
