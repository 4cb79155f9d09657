package health_test

import (
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// neglectedServer adds a server with a full datastore, and returns the results that its first read will find.
func neglectedServer(t *testing.T, env *resttest.Env) (server, summaries) {
	s := env.WatchServer(t, "sesam-1")
	s.SetClients("erp", "mail", "db", "web")
	s.Observe(fsm.ServerDatastore, fsm.Observed{Name: "DISK", Used: 99 << 30, Total: 100 << 30})

	return s, summaries{
		"erp-all": s.Good(40 * fsm.Day), "mail-all": s.Failed(s.Good(9 * fsm.Day)),
		"db-all": s.Shrunk(), "web-all": s.Good(0),
	}
}

func serverBackupScenes() []scene {
	healthy := func(then func(t *testing.T, s server)) func(*testing.T, *resttest.Env) {
		return func(t *testing.T, env *resttest.Env) { then(t, healthyServer(t, env, "sesam-1")) }
	}

	return []scene{
		{"a neglected server is added", []string{"server_backlog", "backup_failed", "storage_nearly_full"},
			func(t *testing.T, env *resttest.Env) {
				s, results := neglectedServer(t, env)
				s.Read(results)
			}},
		{"a run of a server hangs", []string{"backup_overdue"}, healthy(func(_ *testing.T, s server) {
			runs := s.Good(0)
			runs.UnfinishedSince = table.At(s.Clock().Add(10 * time.Hour))
			s.Tick(2 * fsm.Day)
			s.Read(summaries{"erp-all": runs})
		})},
		{"a backup of a server has shrunk", []string{"backup_odd"}, healthy(func(_ *testing.T, s server) {
			s.Read(summaries{"erp-all": s.Shrunk()})
		})},
		{"the results of a server are unreadable", []string{"server_unread"}, healthy(func(_ *testing.T, s server) {
			s.Lacks(fsm.CanResults)
		})},
		{"a task of a server loses its savesets", []string{"backup_overdue"}, healthy(func(_ *testing.T, s server) {
			s.Tick(time.Hour)
			s.Read(summaries{"erp-all": {FirstAt: s.Good(9 * fsm.Day).FirstAt}})
		})},
		{"a client of a server loses its task", []string{"client_without_task"}, healthy(func(_ *testing.T, s server) {
			s.Read(nil, fsm.NewClientMonth("erp", s.Clock().Format(fsm.MonthLayout), []fsm.DayFigures{{Succeeded: 1}}))
			s.Observe(fsm.ServerTask)
		})},
		{"a datastore is offline", []string{"storage_unreachable"}, healthy(func(_ *testing.T, s server) {
			s.Observe(fsm.ServerDatastore, fsm.Observed{Name: "DISK", State: "OFFLINE", Total: 1 << 40})
		})},
		{"a server with clients is offline", []string{"node_offline"}, healthy(func(t *testing.T, s server) {
			s.Must(t, "node:m1", &command.ObserveServer{ID: s.ID, Error: "no route to host"})
		})},
	}
}

func TestOldProblemsAppearTogether(t *testing.T) {
	s, results := neglectedServer(t, resttest.New(t))
	s.Tick(5 * time.Minute)
	wantText(t, serverAlerts(t, s.Env), "")
	wantText(t, verdicts(t, s.Env, "q=web"), "sesam-1/web at_risk results")

	s.Read(results)
	wantText(t, serverAlerts(t, s.Env),
		"warning server_backlog sesam-1, critical backup_failed mail-all, warning storage_nearly_full DISK")
	s.Mentions(t, "/v1/alerts", "3 of 4 clients need attention", true)
	s.Mentions(t, "/v1/repositories", `"free":1073741824,"nearly_full":true`, true)

	s.Tick(time.Hour)
	s.Observe(fsm.ServerDatastore)
	s.Read(summaries{"erp-all": s.Good(0), "mail-all": s.Failed(results["mail-all"])})
	s.Mentions(t, "/v1/alerts", "1 of 4 clients needs attention", true)
	s.Mentions(t, "/v1/alerts", `"caused_by":"server_backlog`, false)

	s.Read(summaries{"db-all": s.Good(0)})
	wantText(t, serverAlerts(t, s.Env), "critical backup_failed mail-all, critical backup_overdue mail-all")
}

func TestFirstReadIsNotAwaitedForEver(t *testing.T) {
	s, _ := neglectedServer(t, resttest.New(t))
	s.Tick(15 * time.Minute)
	wantText(t, serverAlerts(t, s.Env), "warning server_unread sesam-1, warning storage_nearly_full DISK")
}

func TestDrainAlertsOnlyWithoutAnotherManager(t *testing.T) {
	s := healthyServer(t, resttest.New(t), "sesam-1")
	s.Must(t, "user:admin", &command.UpdateServer{ID: s.ID, PassThrough: new(true)})
	s.Must(t, "user:admin", &command.UpdateNode{ID: "m1", Mode: new(fsm.Draining)})
	s.Mentions(t, "/v1/alerts", "is draining, and no other takes its transfers", true)

	s.Admit(t, "m2", "manager-2", fsm.RoleManager)
	s.Mentions(t, "/v1/alerts", "entrance_closed", false)
}

func TestLaterPauseIsNoBacklog(t *testing.T) {
	s, night := healthyServer(t, resttest.New(t), "sesam-1"), resttest.ServerSchedule("NIGHT")
	s.Tick(time.Minute)
	night.Facts.Enabled = false
	s.Observe(fsm.ServerSchedule, night)
	s.Mentions(t, "/v1/alerts", "server_backlog", false)
}
