package clusterapi

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/openapi"
	"bcm/api/problem"
	"bcm/api/proxy"
	"bcm/api/rest"
	"bcm/fsm"
)

// maxLeaderSilence is the time without contact to the leader after which a manager is no longer
// ready.
const maxLeaderSilence = 10 * time.Second

// HealthArea defines the health checks and metrics for load balancers and monitoring.
func HealthArea() rest.Area {
	params := []rest.Param{{
		Name:    "verbose",
		Kind:    "boolean",
		Summary: "List the individual checks",
	}, {
		Name:    "proxy",
		Kind:    "boolean",
		Summary: "Also check that the manager takes new transfers to SEP sesam servers",
	}}

	return rest.Area{
		rest.Get("/v1/status/leader", fsm.ClusterRead, "getLeader", "Get the leader's address",
			rest.Handle(statusLeader)),
		rest.Get("/v1/status/peers", fsm.ClusterRead, "getPeers",
			"List the addresses of all managers", rest.Handle(statusPeers)),
		rest.Get(
			"/livez",
			openapi.Anyone,
			"livez",
			"Check whether the manager is running",
			rest.Raw("text/plain", livez),
		).Local(),
		rest.Get("/readyz", openapi.Anyone, "readyz", "Check whether the manager is ready",
			rest.Raw("text/plain", readyz), params...).Local(),
		rest.Get("/metrics", fsm.ClusterRead, "metrics", "Get Prometheus metrics",
			rest.Raw("text/plain", scrape)).Local(),
	}
}

// livez answers as long as the process responds.
func livez(c *rest.Call) error {
	c.SendText(http.StatusOK, "ok\n")
	return nil
}

// readinessCheck is one condition for a manager to be ready.
type readinessCheck struct {
	name   string
	ok     bool
	detail string
}

// readinessChecks returns the conditions for a manager to serve requests: it has the state, knows a
// leader, has recent contact with it, and has free disk space.
func readinessChecks(a *rest.API, v *fsm.View) []readinessCheck {
	s := a.Cluster.Status()
	heard := s.LastContact >= 0 && s.LastContact <= maxLeaderSilence
	hasRoom, diskDetail := checkDisk(s.Members, a.Name)

	return []readinessCheck{
		{"state", len(v.Setting(fsm.ClusterID)) > 0, fmt.Sprintf("index %d", v.Index)},
		{"leader", s.Leader != "", fmt.Sprintf("term %d", s.Term)},
		{"contact", s.IsLeader || heard, s.LastContact.Round(time.Millisecond).String()},
		{"disk", hasRoom, diskDetail},
	}
}

// checkDisk reports whether a manager's disk can take changes, and otherwise why
// not. If no other manager is healthy, it returns true anyway, because no other one could
// take the changes.
func checkDisk(members []backend.Member, name string) (ok bool, detail string) {
	ok, detail = true, "has room"
	otherIsHealthy := false
	for _, m := range members {
		fault := cmp.Or(m.DiskFault, m.Full)
		if m.Name == name && fault != "" {
			ok, detail = false, fault
		}
		if m.Name != name && m.Healthy {
			otherIsHealthy = true
		}
	}

	return ok || !otherIsHealthy, detail
}

// readyz answers 200 if the manager can serve requests, and 503 if not. The parameter verbose
// adds the reasons.
func readyz(c *rest.Call) error {
	verbose, err := c.BoolParam("verbose")
	if err != nil {
		return err
	}

	forProxy, err := c.BoolParam("proxy")
	if err != nil {
		return err
	}

	checks := readinessChecks(c.API, c.View)
	if forProxy && proxy.IsDraining(c.View, c.API.Name) {
		checks = append(checks, readinessCheck{"proxy", false, "the manager is draining"})
	}

	status, text := http.StatusOK, "ok\n"
	var lines strings.Builder
	for _, check := range checks {
		mark := "+"
		if !check.ok {
			mark = "-"
			status = http.StatusServiceUnavailable
			text = "not ready; ?verbose says why\n"
		}

		fmt.Fprintf(&lines, "[%s]%s %s\n", mark, check.name, check.detail)
	}

	if status != http.StatusOK {
		c.SetHeader("Retry-After", problem.RetryAfter)
	}
	if verbose {
		text = lines.String()
	}

	c.SendText(status, text)
	return nil
}

// statusLeader returns the API address of the leader.
func statusLeader(c *rest.Call) (string, error) {
	s := c.Cluster.Leadership()
	if s.Leader == "" {
		return "", rest.ErrNoLeader
	}
	return s.LeaderAPI, nil
}

// statusPeers returns the addresses of all managers.
func statusPeers(c *rest.Call) ([]string, error) {
	peers := []string{}
	for _, m := range c.Cluster.Status().Members {
		peers = append(peers, m.Address)
	}
	return peers, nil
}
