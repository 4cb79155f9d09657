package setup

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/api/agentclient"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/host"
)

// JoinAsService carries out "bcm agent --service". It joins the grid itself, so that people see the reason if that
// fails. It reports false, and does nothing, if this host has no such service.
func JoinAsService(cmd *cobra.Command, given config.Config, log hclog.Logger) (bool, error) {
	if !host.HasSystemd() || !host.HasAgentService() {
		return false, nil
	}
	if os.Geteuid() != 0 {
		return true, usage.Errorf("--service: only root can start services; run the command with sudo")
	}

	s := &setup{cmd: cmd, log: log}
	if err := s.takeHost(); err != nil {
		return true, err
	}
	defer s.release()

	return true, s.joinByFlags(given)
}

// joinByFlags adds the agent that the flags describe, together with the configuration of the first agent. given has
// the flags alone.
func (s *setup) joinByFlags(given config.Config) error {
	n, err := readNodes()
	if err != nil {
		return err
	}
	if err := s.cmd.Flags().Set("config", n.agents[0].ConfigFile); err != nil {
		return err
	}

	c, err := config.Load(s.cmd, false)
	if err != nil {
		return err
	}

	w := agentWish{roles: c.Roles}
	if s.cmd.Flags().Changed("name") {
		w.name = c.Name
	}

	// The configuration may still have the token of the first agent.
	token, addresses, _ := agentclient.SplitJoin(given.Join) // the next call reports a mistake
	if token != nil && len(addresses) > 0 {
		c.Join = given.Join
	}
	if w.token, _, err = agentclient.SplitJoin(c.Join); err != nil {
		return usage.Errorf("--join: %v", err)
	}

	lasting, atJoin, err := splitSettings(c.SetByFlags(s.cmd))
	if err != nil {
		return err
	}

	p, err := s.planAgent(n, w, lasting)
	if err != nil {
		return err
	}
	if s.cmd.Flags().Changed("data-dir") {
		if err := checkDataDir(p.service, c.DataDir); err != nil {
			return err
		}
	}

	p.atJoin = atJoin
	return s.runAgent(n, p, c.Join)
}

// splitSettings separates the settings that the service needs from those that only count when a node joins.
func splitSettings(set config.Settings) (lasting, atJoin config.Settings, err error) {
	lasting, atJoin = config.Settings{}, config.Settings{}
	for key, value := range set {
		switch key {
		case "join", "join_file", "name", "roles", "data_dir": // the caller handles these
		case "site", "labels":
			atJoin[key] = value
		case "storage.dir", "gossip.key_file": // the service runs in another directory
			if lasting[key], err = filepath.Abs(fmt.Sprint(value)); err != nil {
				return nil, nil, err
			}
		default:
			lasting[key] = value
		}
	}

	return lasting, atJoin, nil
}

// checkDataDir returns an error if a service has another data directory. The new node would join, but nothing would
// run it.
func checkDataDir(service *host.Service, dir string) error {
	wanted, err := filepath.Abs(dir)
	if err != nil || wanted == filepath.Clean(service.Config.DataDir) {
		return err
	}

	return usage.Errorf("--service: the service %s runs the node in %s, not one in %s; "+
		"leave out --data-dir or --service, or set data_dir in %s",
		service.Unit, service.Config.DataDir, dir, service.ConfigFile)
}
