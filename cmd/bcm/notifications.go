package main

import (
	"bcm/cluster"
	"bcm/cluster/pki"
	"bcm/fsm"
	"bcm/notify"
)

// sendNotifications makes the leader tell people about alerts.
func (m *manager) sendNotifications(cfg *cluster.Config) {
	n := notify.New(notify.Config{
		Cluster: lateCluster{m}, Alerts: func(v *fsm.View) ([]notify.Alert, error) { return m.api.CurrentAlerts(v) },
		Protection: func(v *fsm.View) (notify.Protection, error) { return m.api.Protection(v) },
		Open:       func(sealed []byte, place string) (string, error) { return m.api.Open(sealed, place) },
		NewID:      pki.NewID, Send: notify.Send, Log: m.log.Named("notify"),
		Timing: notify.Timing(m.cfg.Notifications),
	})
	cfg.Tasks["notifications"] = n.Run
}
