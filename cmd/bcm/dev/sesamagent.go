package dev

import (
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"bcm/agent"
)

// maxSesamAgents limits the processes of a grid with many servers.
const maxSesamAgents = 5

// sesamAgentName returns the name of the agent on the host of a simulated server.
func sesamAgentName(server string) string { return server + "-agent" }

// hasAgent reports whether a node is a server with an agent. Only grids with sample data have them.
func (g *localGrid) hasAgent(server *Node) bool {
	_, err := g.state.Node(sesamAgentName(server.Name))
	return err == nil
}

func (g *localGrid) sesamAgentConfig(server string) string {
	return filepath.Join(g.options.dir, server, "agent.yaml")
}

// configureSesamAgents tells the agents how to install certificates. It runs at each start, because
// the grid or the programs may have been moved.
func (g *localGrid) configureSesamAgents() error {
	for _, m := range g.state.Nodes {
		if !g.hasAgent(m) {
			continue
		}

		program, err := findSesamsim()
		if err != nil {
			return err
		}

		dir := m.Dir(g.options.dir)
		reload := []string{program, "reload", "--data-dir", dir}

		config, err := yaml.Marshal(map[string]any{"sesam": map[string]any{
			"ini_dir": filepath.Join(dir, "ini"),
			"reload":  reload,
			"data_port": map[string]any{
				"cert_file": filepath.Join(dir, sesamDataPair+".crt"),
				"key_file":  filepath.Join(dir, sesamDataPair+".key"),
				"ca_file":   filepath.Join(dir, sesamDataCA),
				"reload":    reload,
			},
		}})
		if err != nil {
			return err
		}
		if err := agent.WriteFile(g.sesamAgentConfig(m.Name), config, 0o600); err != nil {
			return err
		}
	}

	return nil
}
