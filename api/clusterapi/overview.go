package clusterapi

import (
	"bcm/api/health"
	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/api/taskapi"
	"bcm/fsm"
)

// OverviewArea defines the statistics and the alerts.
func OverviewArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/stats", fsm.ClusterRead, "getStats", "Get the overview statistics", rest.Handle(getStats)),
		rest.Get("/v1/protection", fsm.BackupsRead, "listProtection",
			"List how well each client is protected, worst first", taskapi.ListProtection),
		rest.Get("/v1/alerts", fsm.SelfRight, "listAlerts", "List current alerts", rest.Handle(ListAlerts)),
	}
}

func getStats(c *rest.Call) (health.GridStats, error) {
	last, err := c.Metrics.Results.Read()
	if err != nil {
		return health.GridStats{}, err
	}

	in := health.OverviewInput{
		View:   c.View,
		Status: c.Cluster.Status(),
		Now:    c.Now(),
		Asleep: health.SleepingNodes(health.ProtectionInput{
			View:    c.View,
			Cluster: c.Cluster,
			Now:     c.Now(),
			Last:    last,
		}),
	}
	if c.IsSubjectToACLs() {
		in.Sees = c.Sees
	}

	return health.Overview(in), nil
}

// ListAlerts returns the current problems that the user may see.
func ListAlerts(c *rest.Call) (health.Alerts, error) {
	return health.FindAlerts(health.AlertInput{
		View:    c.View,
		Now:     c.Now(),
		Manager: c.Name,
		ACME:    c.ACME,
		Cluster: c.Cluster,
		Proxy:   c.SesamProxy,
		Status:  c.Cluster.Status,
		Results: c.Metrics.Results.Read,
		Access:  c.Access,
		Sees:    c.Sees,
		Output:  c.Filter().Output,

		SeesObject: func(o model.Object) bool { return c.Sees(hiding.Find(c.View, o.Kind, o.ID)) },
	})
}
