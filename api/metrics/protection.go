package metrics

import (
	"strings"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
)

// collectProtection sends the metrics of clients. Only the series of SEP sesam servers have the label origin, so
// that those of the cluster keep their identity. The servers' tasks are too many for series of their own.
func collectProtection(put emitFunc, in health.ProtectionInput) {
	counts, origins := map[string]health.Summary{"": health.CountProtection(nil)}, map[string][]string{}
	for s := range in.View.Servers.All() {
		counts[s.ID], origins[s.ID] = health.CountProtection(nil), []string{"origin", model.NodeName(in.View, s.ID)}
		put("bcm_server_results_timestamp_seconds", "When all results of a server were last read; 0 if never.",
			unixSeconds(s.ResultsAt), origins[s.ID]...)
	}

	for _, c := range health.JudgeProtection(in) {
		server := model.ServerOf(c.Client.ID)
		counts[server][c.Status]++
		put("bcm_client_protected", "1 for a client whose status is protected.",
			boolValue(c.Status == health.Protected),
			append([]string{"client", strings.ToValidUTF8(c.Client.Name, "?")}, origins[server]...)...)

		if c.Remote == nil {
			collectDeadlines(put, &c)
		}
	}

	for server, summary := range counts {
		for status, n := range summary {
			put("bcm_clients", "Clients by the status of their protection.", float64(n),
				append([]string{"status", string(status)}, origins[server]...)...)
		}
	}
}

func collectDeadlines(put emitFunc, c *health.JudgedClient) {
	for _, t := range c.Tasks {
		if t.TooOldAt != 0 {
			put("bcm_backup_overdue_timestamp_seconds",
				"From when on the newest good backup of a task is too old, or its first one is overdue.",
				unixSeconds(t.TooOldAt), "client", c.Client.Name, "task", t.Name)
		}
	}
}

// collectDatastores sends the space of the datastores of SEP sesam servers.
func collectDatastores(put emitFunc, v *fsm.View) {
	for m := range v.RemoteObjects.By("kind", string(fsm.ServerDatastore)) {
		if space := health.SpaceOf(m); space != nil {
			labels := []string{"origin", model.NodeName(v, m.Server), "datastore", strings.ToValidUTF8(m.Name, "?")}
			put("bcm_datastore_capacity_bytes", "Size of a server's datastore.", float64(space.Total), labels...)
			put("bcm_datastore_free_bytes", "Free space of a server's datastore.", float64(space.Free), labels...)
		}
	}
}
