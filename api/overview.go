package api

import (
	"slices"

	"bcm/api/alerts"
	"bcm/api/hiding"
	"bcm/api/stats"
	"bcm/fsm/access"
)

// overviewArea defines the statistics and the alerts.
func overviewArea() area {
	return area{
		get("/v1/stats", access.ClusterRead, "getStats", "Get the overview statistics", read(getStats)),
		get("/v1/protection", access.BackupsRead, "listProtection", "List how well each client is protected, worst first", listProtection),
		get("/v1/alerts", access.Self, "listAlerts", "List current alerts", read(listAlerts)),
	}
}

func getStats(c *call) (stats.GridStats, error) {
	in := stats.Input{View: c.view, Status: c.Cluster.Status(), Now: c.Now()}
	if c.barrable() {
		in.Sees = c.sees
	}
	return stats.Of(in), nil
}

// listAlerts returns the current problems that the user may see.
func listAlerts(c *call) (alerts.Alerts, error) {
	all, err := alerts.Of(alerts.Input{
		View:    c.view,
		Now:     c.Now(),
		Manager: c.Name,
		ACME:    c.ACME,
		Status:  c.Cluster.Status,
		Results: c.metrics.Results.Read,
		Access:  c.access,
		Sees:    c.sees,
	})

	all.Items = slices.DeleteFunc(all.Items, func(a alerts.Alert) bool {
		return !c.sees(hiding.Find(c.view, a.Object.Kind, a.Object.ID))
	})
	all.Total = len(all.Items)

	return all, err
}
