package metrics

import (
	"context"
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// stateCollector reads the metrics of the state and of the group of managers at each scrape.
type stateCollector struct {
	Config
	results  *health.RecentResults
	finished *backupMetrics
}

// Describe sends nothing, because the metrics depend on the state.
func (s *stateCollector) Describe(chan<- *prometheus.Desc) {}

// Collect sends the metrics of the newest state that this manager has.
func (s *stateCollector) Collect(ch chan<- prometheus.Metric) {
	v, err := s.Cluster.View(context.Background(), fsm.Local())
	if err != nil {
		s.Log.Warn("metrics not collected: no state", "error", err)
		return
	}

	put := gaugeEmitter(ch)
	put("bcm_build_info", "The version of the program; the value is always 1.", 1, "version",
		s.Version, "go", runtime.Version())
	s.collectManagers(put, newEmitter(ch, prometheus.CounterValue), v)
	s.collectClocks(put, v)
	s.collectACME(put, v)
	s.collectStateCopies(put, v)
	s.collectNodes(put, v)
	s.collectGossip(put, v)
	s.collectCopies(put, v)
	s.collectBuckets(put, v)
	s.collectTunnels(put, newEmitter(ch, prometheus.CounterValue), v)
	s.collectBackups(put, v)
	s.collectTasks(put)
	s.finished.collect(ch)

	alerts, err := s.Alerts(v)
	if err != nil { // the scrape must fail, because no series would mean no problems
		ch <- prometheus.NewInvalidMetric(prometheus.NewInvalidDesc(err), err)
	}

	collectAlerts(put, v, alerts.Items)
}

// emitFunc sends one value. Labels are pairs of name and value.
type emitFunc func(name, help string, value float64, labels ...string)

func gaugeEmitter(ch chan<- prometheus.Metric) emitFunc { return newEmitter(ch, prometheus.GaugeValue) }

func newEmitter(ch chan<- prometheus.Metric, kind prometheus.ValueType) emitFunc {
	return func(name, help string, value float64, labels ...string) {
		var names, values []string
		for i := 0; i < len(labels); i += 2 {
			names = append(names, labels[i])
			values = append(values, labels[i+1])
		}

		ch <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, names, nil), kind, value, values...)
	}
}

// collectManagers sends the metrics of the managers.
func (s *stateCollector) collectManagers(put, count emitFunc, v *fsm.View) {
	st := s.Cluster.Status()
	put("bcm_raft_is_leader", "1 if this manager is the leader.", boolValue(st.IsLeader))
	put("bcm_raft_has_leader", "1 while this manager knows a leader.", boolValue(st.Leader != ""))
	put("bcm_raft_term", "Current raft term.", float64(st.Term))
	put("bcm_raft_commit_index", "Last committed index that this manager knows.", float64(st.CommitIndex))
	put("bcm_raft_applied_index", "Last applied index of this manager.", float64(v.Index))
	put("bcm_raft_last_contact_seconds",
		"Time since the last contact with the leader; -1 if there was none.", st.LastContact.Seconds())
	put("bcm_raft_failure_tolerance",
		"Number of managers that may fail now without an interruption.", float64(st.FailureTolerance))
	put("bcm_nodes_in_contact", "Nodes that have called a manager in the last 15 seconds.", float64(st.InContact))
	count("bcm_connections_turned_away_total",
		"Connections of nodes that this manager has told to return later.", float64(st.TurnedAway))

	voters, spares := 0, 0
	for _, m := range st.Members {
		voters += int(boolValue(m.Voter))
		spares += int(boolValue(m.Spare))
		put("bcm_raft_member_healthy", "1 for a manager that is reachable and up to date.",
			boolValue(m.Healthy), "manager", m.Name)
		put("bcm_raft_member_damaged",
			"1 for a manager whose state differs from that of the majority.", boolValue(m.Damaged), "manager", m.Name)
		put("bcm_manager_disk_full",
			"1 for a manager that accepts no changes because its disk is full or has no free inodes.",
			boolValue(m.Full != ""), "manager", m.Name)
		put("bcm_manager_disk_low", "1 for a manager whose disk will soon be full.",
			boolValue(m.Low != ""), "manager", m.Name)
		put("bcm_manager_disk_free_bytes", "Free space on the disk of a manager's data directory.",
			float64(m.FreeBytes), "manager", m.Name)
		put("bcm_manager_disk_free_inodes", "Free inodes of the disk of a manager's data directory.",
			float64(m.FreeFiles), "manager", m.Name)
		put("bcm_raft_member_differs",
			"1 for a manager whose state differs from this manager's at the same index.",
			boolValue(m.Differs), "manager", m.Name)
	}

	put("bcm_raft_voters", "Number of voting managers.", float64(voters))
	put("bcm_raft_spares", "Number of spare managers, which have no vote.", float64(spares))
	put("bcm_format_version", "Version of the stored formats that is in use.", float64(v.Version()))

	for m := range v.Nodes.By("role", fsm.RoleManager) {
		put("bcm_format_version_understood",
			"Newest version of the stored formats that a manager supports.", float64(m.Understands), "manager", m.Name)
	}
}

// collectACME sends the metrics of the external authority that signs the managers' HTTPS
// certificate, if any.
func (s *stateCollector) collectACME(put emitFunc, v *fsm.View) {
	acme := v.ACME()
	put("bcm_acme_failures",
		"Consecutive failures to get the managers' next HTTPS certificate from an external authority.",
		float64(acme.Failures))
}

// collectNodes sends the metrics of nodes, their certificates and storages.
func (s *stateCollector) collectNodes(put emitFunc, v *fsm.View) {
	type key struct{ role, status string }
	count := make(map[key]int)
	for _, role := range fsm.Roles() {
		for _, status := range health.NodeStatuses() {
			count[key{role, string(status)}] = 0
		}
	}

	leadership, now := s.Cluster.Leadership(), s.Now()
	for n := range v.Nodes.All() {
		n = health.AsKnown(n, leadership, now)
		for _, role := range n.Roles {
			count[key{role, string(n.Status)}]++
		}

		if n.Status == fsm.Disabled {
			continue // it is not down, only not watched
		}

		collectCertificates(put, v, n)
		put("bcm_node_up", "1 for a node that is online; 0 for all while there is no leader.",
			boolValue(n.Up()), "node", n.Name, "mode", string(n.Mode))

		if n.Has(fsm.RoleStorage) {
			collectStorage(put, n)
		}
	}

	for k, n := range count {
		put("bcm_nodes", "Nodes by role and status.", float64(n), "role", k.role, "status", k.status)
	}

	for srv := range v.Servers.By("mode", string(fsm.Managed)) {
		name := model.NodeName(v, srv.ID)
		put("bcm_sync_drift",
			"Objects of a managed SEP sesam server that differ from the cluster's configuration.",
			float64(len(sesamsync.Differences(v, srv))), "node", name)
		put("bcm_sync_failures", "Consecutive failures to synchronise a managed SEP sesam server.",
			float64(srv.Sync.Failures), "node", name)
		put("bcm_sync_partial",
			"1 if users, roles or other objects of a managed SEP sesam server can't be synchronised.",
			boolValue(len(sesamsync.Unsynced(v.Tables, srv)) > 0), "node", name)
	}

	for r := range v.Repositories.All() {
		if r.Quota > 0 && r.Parent == "" {
			put("bcm_repository_quota_bytes", "Maximum size of a repository on each storage.",
				float64(r.Quota), "repository", r.Name)
		}
	}
}

// collectStorage sends the metrics of a storage node.
func collectStorage(put emitFunc, n *fsm.Node) {
	put("bcm_storage_used_bytes", "Size of all data on a storage.", float64(n.Capacity.Used), "node", n.Name)

	if !n.InBucket() || model.CapacityOf(n).Total > 0 {
		put("bcm_storage_capacity_bytes", "Size of a storage's disk, or its limit in a bucket.",
			float64(n.Capacity.Total), "node", n.Name)
		put("bcm_storage_free_bytes", "Free space of a storage for backups.",
			float64(n.Capacity.Free), "node", n.Name)
	}

	if n.Capacity.Files > 0 {
		put("bcm_storage_inodes", "Inodes of a storage's file system.",
			float64(n.Capacity.Files), "node", n.Name)
		put("bcm_storage_free_inodes", "Free inodes of a storage's file system.",
			float64(n.Capacity.FreeFiles), "node", n.Name)
	}

	put("bcm_storage_growth_bytes_per_day",
		"Recent decrease of a storage's free space per day.", float64(n.Capacity.DailyGrowth), "node", n.Name)
	put("bcm_storage_lost_blobs", "Blobs that are damaged or missing.",
		float64(n.Capacity.Lost), "node", n.Name)
}

// collectBackups sends the metrics of runs, and the size of the state.
func (s *stateCollector) collectBackups(put emitFunc, v *fsm.View) {
	for _, known := range health.RunStatuses() {
		status := string(known)
		put("bcm_backups", "Backups by status.", float64(v.Backups.Count("status", status)), "status", status)
		put("bcm_jobs", "Jobs, such as restores and verifications, by status.",
			float64(v.Jobs.Count("status", status)), "status", status)
	}

	waiting := v.Backups.Count("status", string(fsm.Queued)) + v.Backups.Count("status", string(fsm.Interrupted))
	put("bcm_backup_queue_length", "Backups that are waiting for a node.", float64(waiting))

	objects := map[string]int{
		"users":   v.Users.Len(),
		"groups":  v.Groups.Len(),
		"clients": v.Clients.Len(),
		"tasks":   v.Tasks.Len(),
		"backups": v.Backups.Len(),
		"events":  v.Events.Len(),
		"tokens":  v.Tokens.Len(),
	}

	for noun, n := range objects {
		put("bcm_objects", "Number of objects, by type.", float64(n), "noun", noun)
	}
}

// collectTasks sends the metrics of the last results of tasks.
func (s *stateCollector) collectTasks(put emitFunc) {
	last, err := s.results.Read()
	if err != nil {
		s.Log.Warn("metrics not collected: no state", "error", err)
		return
	}

	labels := func(k health.TaskResults) []string {
		return []string{"client", model.ClientName(last.View, k.Client), "task", model.TaskName(last.View, k.ID)}
	}
	for k, at := range last.Succeeded {
		put("bcm_backup_last_success_timestamp_seconds", "When a backup of a task last succeeded.",
			unixSeconds(at), labels(k)...)
	}

	in := health.ProtectionInput{
		View:    last.View,
		Cluster: s.Cluster,
		Now:     s.Now(),
		Last:    last,
	}
	collectSleepers(put, in)
	collectProtection(put, in)
	collectDatastores(put, in.View)

	for k, at := range last.DrillSucceeded {
		put("bcm_backup_last_restore_test_timestamp_seconds",
			"When a restore drill of a task last succeeded.", unixSeconds(at), labels(k)...)
	}
}

// collectSleepers sends the metrics of the clients that may be away.
func collectSleepers(put emitFunc, in health.ProtectionInput) {
	asleep, waiting := health.SleepingNodes(in), 0
	for id := range asleep {
		put("bcm_node_asleep", "1 for a client's agent that is away while its backups are young enough.",
			1, "node", model.NodeName(in.View, id))
	}

	for _, b := range in.View.Backups.Walk("waiting", false, nil) {
		c, ok := in.View.Clients.Get(b.Client)
		if ok && asleep[c.Node] {
			waiting++
		}
	}

	put("bcm_backup_queue_asleep", "Waiting backups of clients that are asleep.", float64(waiting))
}

func unixSeconds(t table.Time) float64 { return float64(t) / 1e9 }

// boolValue returns 1 for true.
func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// collectTunnels sends the metrics of the nodes through which this manager reaches servers.
func (s *stateCollector) collectTunnels(put, count emitFunc, v *fsm.View) {
	if s.Servers == nil {
		return
	}

	for _, t := range s.Servers.Tunnels() {
		node := model.NodeName(v, t.Node)
		put("bcm_tunnel_open", "1 while the node has a tunnel to this manager.", boolValue(t.Open), "node", node)
		put("bcm_tunnel_streams", "Connections through the tunnel, including waiting ones.",
			float64(t.Streams), "node", node)
		count("bcm_tunnel_bytes_total",
			"Bytes through the tunnel; direction is to or from the servers.", float64(t.To), "node",
			node, "direction", "to")
		count("bcm_tunnel_bytes_total",
			"Bytes through the tunnel; direction is to or from the servers.", float64(t.From),
			"node", node, "direction", "from")
	}
}
