package deploy_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"bcm/internal/test/testenv"
)

// composeService has the settings of a container that its process notices.
type composeService struct {
	Hostname         string
	Command, Volumes []string
	Environment      map[string]string
}

// script returns commands that start the service with the user and the environment of the image.
func (s composeService) script() string {
	variables := []string{"PATH=/usr/bin", "HOME=/var/lib/bcm"}
	for name, value := range s.Environment {
		variables = append(variables, fmt.Sprintf("%s=%q", name, value)) // the shell expands it as Compose does
	}

	return fmt.Sprintf(`. ./.env
install -d -o 65532 -g 65532 -m 700 /var/lib/bcm
cd /var/lib/bcm
setpriv --reuid 65532 --regid 65532 --clear-groups env -i %s bcm %s >>/root/log 2>&1 &
echo $! >/root/pid`, strings.Join(variables, " "), strings.Join(s.Command, " "))
}

// The commands and settings of the Compose file make a grid, which keeps its backups when all nodes start again.
func TestCompose(t *testing.T) {
	testenv.Long(t, "it starts six hosts twice")

	data, err := os.ReadFile("compose/compose.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var file struct{ Services map[string]composeService }
	if err := yaml.Unmarshal(data, &file); err != nil {
		t.Fatal(err)
	}

	m := newManual(t)
	for _, h := range m.hosts {
		h.copy(testenv.Program(t, "bcm"), "/usr/bin/bcm")
	}

	m.workstation.mustRun("docker() { :; }\n" + m.blocks("With Compose")[0].commands)
	for name, s := range file.Services {
		if s.Hostname != name || !slices.Contains(s.Volumes, name+":/var/lib/bcm") {
			t.Fatalf("%s needs a host name and a volume of its own", name)
		}

		m.hosts[name].copy(m.workstation.path("/root/.env"), "/root/.env")
		m.hosts[name].mustRun(s.script())
	}

	m.logIn()
	m.hosts["backup-1"].mustRun("install -D -m 644 /etc/hosts /data/trial/hosts")
	m.workstation.mustRun(`bcm client add backup-1 --copies 2
bcm backup run --client backup-1 --path /data/trial --wait --quiet >backup`)

	for name := range file.Services {
		m.hosts[name].mustRun("kill $(cat pid)")
	}

	for name, s := range file.Services {
		m.hosts[name].await("! kill -0 $(cat pid)")
		m.hosts[name].mustRun(s.script())
	}

	m.workstation.await("bcm operator raft wait")
	m.workstation.awaitOnline(len(file.Services))
	m.workstation.mustRun("bcm backup restore $(cat backup) --node backup-1 --target /tmp/restored")
	m.hosts["backup-1"].mustRun("diff -r /data/trial /tmp/restored")

	// The published port leads to manager-1.
	m.hosts["manager-1"].mustRun(`. ./.env; echo $AGENT_SECRET >secret; bcm secrets ca secret localhost >ca.pem`)
}
