package machine_test

import (
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() { addGoldenStep("certificates of ports", keepCertificateInStep) }

func keepCertificateInStep(env *fsmtest.Env) {
	const server, agent, address = "v-ports", "h-ports", "https://ports:11401"

	env.Join(agent, fsm.RoleSesam)
	env.MustApply("user:root", &command.AddServer{
		ID:        server,
		Name:      server,
		Address:   address,
		Account:   "bcm",
		Password:  []byte("sealed"),
		Via:       agent,
		TrustedCA: fsm.TrustedCA{PEM: "ca", Name: "ports.test"},
		DataPort:  1,
	}, &command.UpdateServer{
		ID:          server,
		TrustedCA:   new("next"),
		TrustedName: new("p.test"),
		DataPort:    new(2),
	})
	env.MustApply("plan:sync", &command.AssignMonitor{ID: server, To: agent})

	pair := env.PairFor("p-data")
	pair.Certificate.Node = server
	pair.Certificate.Port = fsm.DataPort
	pair.Certificate.CA = []byte("ca")
	env.MustApply("user:root", pair)
	env.FinishPair(agent, "p-data", fsm.Outcome{Status: fsm.Succeeded})

	env.MustApply("user:root", &command.HandBackKeyPair{Server: server},
		&command.ShareKeyPair{Certificate: env.PairFor("p-all").Certificate})
	env.MustApply("node:"+agent, &command.ObservePort{
		Server:    server,
		Address:   address,
		Port:      fsm.DataPort,
		PEM:       []byte("pem"),
		NotBefore: env.Now,
		Observed: fsm.ObservedPort{
			Fingerprint: strings.Repeat("f", 64),
			NotAfter:    env.Now.Add(fsm.Day),
			EndsFirst:   "CN=middle",
			Verified:    true,
			NoFiles:     true,
			CAFile:      "digest",
		},
	})
	env.MustApply("plan:certify", &command.RestoreKeyPair{ID: "p-data", Job: "job-p-again"})
}
