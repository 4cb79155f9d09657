package dev

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"bcm/fsm"
)

// planNodes defines the nodes of a new grid.
func (g *localGrid) planNodes() error {
	add := func(kind, name string, roles []string, args ...string) {
		if kind != "sesam" {
			args = append([]string{kind, "--name", name, "--log-level", g.options.logLevel}, args...)
		}

		args = append(args, "--data-dir", filepath.Join(g.options.dir, name))
		g.state.Nodes = append(g.state.Nodes, &Node{
			Name:  name,
			Kind:  kind,
			Roles: roles,
			Args:  args,
		})
	}

	anyPort := net.JoinHostPort(g.options.host, "0")
	for i := range g.options.managers {
		api := anyPort
		if g.options.apiPort != 0 {
			api = net.JoinHostPort(g.options.host, strconv.Itoa(g.options.apiPort+10*i))
		}

		args := []string{
			"--listen-api", api, "--listen-member", anyPort, "--listen-gossip", anyPort,
			"--listen-sesam", anyPort, "--stable-for", "1s", "--label", fsm.TrialLabel + "=true",
		}
		if i == 0 {
			args = append(args, "--bootstrap-expect", fmt.Sprint(g.options.managers),
				"--admin-password-file", g.passwordFile())
		}

		add("manager", fmt.Sprintf("manager-%d", i+1), []string{fsm.RoleManager}, args...)
	}

	node := func(name, role string, args ...string) {
		add("agent", name, []string{role}, append(args, "--roles", role,
			"--listen-storage", anyPort, "--listen-gossip", anyPort, "--listen-metrics", anyPort)...)
	}
	for i := range g.options.backupManagers {
		node(fmt.Sprintf("backup-%d", i+1), fsm.RoleBackupManager)
	}

	for i := range g.options.storages {
		node(fmt.Sprintf("storage-%d", i+1), fsm.RoleStorage)
	}

	if _, err := findSesamsim(); err != nil {
		return nil //nolint:nilerr // the simulator is optional
	}

	for i := range g.options.sesam {
		name := fmt.Sprintf("sesam-%d", i+1)
		args, err := g.addSesam(name, anyPort)
		if err != nil {
			return err
		}
		if g.options.demo {
			args = append(args, "--data-listen", anyPort)
		}

		add("sesam", name, []string{fsm.RoleSesam}, append(args, g.sesamData(i)...)...)
		if g.options.demo && i < maxSesamAgents {
			node(sesamAgentName(name), fsm.RoleSesam, "--config", g.sesamAgentConfig(name))
		}
	}

	return nil
}

// findSesamsim returns the path of the simulator, which must be beside this program.
func findSesamsim() (string, error) {
	program, err := os.Executable()
	if err != nil {
		return "", err
	}

	path := filepath.Join(filepath.Dir(program), "sesamsim")
	_, err = os.Stat(path)

	return path, err
}
