package rest

import (
	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
)

// AllAlerts returns the current alerts regardless of rights, for notifications and metrics.
func (a *API) AllAlerts(v *fsm.View) (health.Alerts, error) {
	return health.FindAlerts(health.AlertInput{
		View:    v,
		Now:     a.Now(),
		Manager: a.Name,
		ACME:    a.ACME,
		Cluster: a.Cluster,
		Proxy:   a.SesamProxy,
		Status:  a.Cluster.Status,
		Results: a.Metrics.Results.Read,
		Access:  fsm.AccessRights{Rights: []fsm.Right{fsm.AllRights}},
		Sees:    func(any) bool { return true },

		SeesObject: func(model.Object) bool { return true },
	})
}
