package daemon

import (
	"context"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"bcm/agent"
	"bcm/fsm"
)

// namedRole is a role without behaviour.
type namedRole struct {
	agent.Role
	name string
}

func (n namedRole) Name() string { return n.name }

// Every kind of job that a node may get has a metric, so that rules and dashboards cover
// all of them.
func TestAgentMetricsCoverAllJobs(t *testing.T) {
	a, err := agent.New(agent.Config{
		Node: "n1",
		Dir:  t.TempDir(),
		Log:  hclog.NewNullLogger(),
		Roles: []agent.Role{
			namedRole{name: fsm.RoleBackupManager},
			namedRole{name: fsm.RoleStorage},
			namedRole{name: fsm.RoleSesam},
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	ended, end := context.WithCancel(t.Context())
	end()
	defer a.Run(ended)

	registry := prometheus.NewRegistry()
	registry.MustRegister(agentMetrics{a, new(roleComponents)})
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}

	var kinds []string
	for _, f := range families {
		if f.GetName() == "bcm_agent_runs" {
			for _, m := range f.GetMetric() {
				kinds = append(kinds, m.GetLabel()[0].GetValue())
			}
		}
	}

	got := strings.Join(kinds, " ")
	if got != "backup certify change copy drill forget launch prune restore scrub sync verify" {
		t.Errorf("the metrics cover %s", got)
	}
}
