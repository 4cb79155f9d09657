package daemon

import (
	"context"
	"slices"

	"bcm/api/notificationapi"
	"bcm/api/notify"
	"bcm/api/reportapi"
	"bcm/api/taskapi"
	"bcm/cluster"
	"bcm/fsm"
	"bcm/pki"
)

// enableNotifications makes the leader tell people about alerts.
func (m *manager) enableNotifications(cfg *cluster.Config) {
	cfg.Tasks["notifications"] = m.newNotifier().Run
	cfg.Background = append(cfg.Background, m.watchLeader)
	cfg.Probe = notify.HandleProbe
}

// newNotifier returns a notifier. It may be created before the API is open.
func (m *manager) newNotifier() *notify.Notifier {
	return notify.New(notify.Config{
		Cluster:    lazyCluster{m},
		Alerts:     func(v *fsm.View) ([]notify.Alert, error) { return notificationapi.CurrentAlerts(m.api, v) },
		Protection: func(v *fsm.View) (notify.Protection, error) { return taskapi.Protection(m.api, v) },
		Monthly: func(v *fsm.View, month string) (notify.MonthlyReport, error) {
			return reportapi.ForReceivers(m.api, v, month)
		},
		Unseal: func(sealed []byte, place string) (string, error) { return m.api.Open(sealed, place) },
		NewID:  pki.NewID,
		Send:   notify.Send,
		Log:    m.log.Named("notify"),
		Timing: notify.Timing(m.cfg.Notifications),
	})
}

// watchLeader tells people if the managers have no leader, until ctx ends.
func (m *manager) watchLeader(ctx context.Context) {
	m.newNotifier().WatchLeader(ctx, func() notify.Quorum {
		status := apiCluster{m.node}.Status()
		hasLeader := status.HasMajority() || status.Relay != "" // that leader reports the broken link
		q := notify.Quorum{Manager: m.api.Name, HasLeader: hasLeader, Missing: status.MissingManagers()}
		if q.HasLeader {
			return q
		}

		v, err := m.node.View(ctx, fsm.Local())
		if err != nil {
			return q
		}

		// Of the managers that reach each other, the first by name reports.
		var candidates []string
		for _, member := range status.Members {
			n, ok := v.Nodes.Get(member.ID)
			running := member.Healthy || member.Running && member.Full != "" || member.Name == q.Manager
			if ok && running && n.Mode != fsm.Maintenance {
				candidates = append(candidates, member.Name)
			}
		}

		q.IsReporter = len(candidates) > 0 && slices.Min(candidates) == q.Manager

		return q
	})
}
