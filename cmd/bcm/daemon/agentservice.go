package daemon

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/agent"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/internal/dial"
)

const (
	agentService = "bcm-agent"
	// agentServiceConfig is the configuration with which the packages start the service.
	agentServiceConfig = "/etc/bcm/agent.yaml"
)

// hasAgentService reports whether systemd runs on this host and the agent's service is installed.
func hasAgentService() bool {
	for _, path := range []string{"/run/systemd/system", agentServiceConfig} {
		if _, err := os.Stat(path); err != nil {
			return false
		}
	}

	_, err := exec.LookPath("systemctl")
	return err == nil
}

// joinAsService lets the installed service run the node. It joins the cluster itself, so that
// people see the reason if that fails. Without such a service, it runs the node.
func joinAsService(cmd *cobra.Command, c config.Config, log hclog.Logger) error {
	if !hasAgentService() {
		log.Info("the service " + agentService + " is not installed on this host; running in the foreground")
		return runAgent(cmd.Context(), c, log)
	}

	if os.Geteuid() != 0 {
		return usage.Errorf("--service: only root can start services; run the command with sudo")
	}
	if err := cmd.Flags().Set("config", agentServiceConfig); err != nil {
		return err
	}

	c, err := config.Load(cmd, false)
	if err != nil {
		return err
	}

	if err := checkServiceFolder(agentServiceConfig, c.DataDir); err != nil {
		return err
	}

	dial.Remember(c.DataDir, log.Named("dial"))

	name := ""
	err = withNode(cmd.Context(), c, log, func(n *node, _ *service.Ports) error {
		if name = n.identity.Name(); n.hasNewToken() {
			return alreadyJoinedError(name, c.DataDir)
		}
		return n.endpoints.Save(c.DataDir)
	})

	if errors.Is(err, agent.ErrLocked) {
		id, identityErr := datadir.Identity(c.DataDir)
		if identityErr == nil && id != nil {
			return alreadyJoinedError(id.Name(), c.DataDir)
		}
	}

	if err != nil {
		return err
	}

	start := exec.CommandContext(cmd.Context(), "systemctl", "enable", "--now", agentService)
	start.Stdout = cmd.OutOrStdout()
	start.Stderr = cmd.ErrOrStderr()
	if err := start.Run(); err != nil {
		return fmt.Errorf("node %s has joined, but its service does not start: %w; see: journalctl -u %s",
			name, err, agentService)
	}

	_, err = fmt.Fprintf(cmd.OutOrStdout(), "node %s has joined; the service %s runs it\n", name, agentService)
	return err
}

// checkServiceFolder returns an error if the service is configured with another data directory. The new node would
// join, but nothing would run it.
func checkServiceFolder(file, dir string) error {
	served, err := config.DataDirIn(file)
	if err != nil {
		return usage.Errorf("%v", err)
	}

	wanted, err := filepath.Abs(dir)
	if err != nil || wanted == filepath.Clean(served) {
		return err
	}

	return usage.Errorf("--service: the service %s runs the node in %s, not one in %s; "+
		"leave out --service, or set data_dir in %s", agentService, served, dir, file)
}

// alreadyJoinedError returns the error for a host that has an agent already. The agent's folder may have the only
// copy of backups, so the advice leaves it alone.
func alreadyJoinedError(name, dir string) error {
	return fmt.Errorf("this host is node %s of the grid already, and the join token was not used. "+
		"Keep %s, because it may hold backups. To add a further node on this host, "+
		"repeat the command without --service, and with a new folder as --data-dir. "+
		"That runs in the foreground; to keep it running, copy the unit %s.service, and give the copy its own "+
		"configuration", name, dir, agentService)
}
