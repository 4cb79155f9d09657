package machine_test

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("silences", func(env *fsmtest.Env) {
		cause, late := fsm.AlertID("node_offline", "nodes", "s1"), fsm.AlertID("backup_overdue", "tasks", "t1")
		env.MustApply("system:notify", &command.QueueNotifications{
			Waiting: []string{cause},
			Items: []fsm.NewNotification{{
				ID:       "n-caused",
				Receiver: "ops",
				Type:     fsm.AlertNotification,
				Alerts:   []fsm.NotifiedAlert{{ID: late, CausedBy: cause}},
			}},
		})
		env.MustApply("user:root", &command.SilenceAlert{Alert: late, Until: env.Now.Add(time.Hour)})
		env.MustApply("system:notify", &command.QueueNotifications{Ended: []string{late}})
	})
}
