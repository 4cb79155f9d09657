package clitest

// Sample objects, as the API returns them.
const (
	AssignmentRow = `{"id":"c1","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":9,
		"client":"web-1","repository":"web-1","managers":["backup-1","backup-2"],
		"storages":["storage-1","storage-2"],"server":"sesam-1","copies":2,"complete":1,"nodes":[]}`
	HTTPSCertRow = `{"id":"p1","created_at":"2026-03-01T06:00:00Z","updated_at":"2026-03-01T06:00:00Z","index":12,
		"kind":"https","status":"installing","node":"sesam-1","roles":[],"not_before":"2026-03-01T06:00:00Z",
		"not_after":"2026-03-31T12:00:00Z","revoked_at":null,"current":false,"pem":"","fingerprint":"ab"}`
	NodeRow = `{"id":"n1","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":7,
		"name":"backup-1","roles":["backup-manager","backup-storage"],"allowed_roles":["backup-manager"],
		"status":"online","reason":"","mode":"active","cluster_mode":null,"site":"fra1","labels":{"rack":"7",
		"a":"b"},"address":"10.0.0.1:7446","addresses":{},"version":"1.0","last_seen":null,"capacity":{"total":1000,
		"used":10,"free":900},"slots":2,"running":1,"certificate_not_after":"2026-03-02T06:00:00Z"}`
	OfflineNodeRow = `{"id":"n2","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":8,
		"name":"backup-2","roles":["backup-manager"],"allowed_roles":["backup-manager"],"status":"offline","reason":"",
		"mode":"draining","cluster_mode":null,"site":"","labels":{},"address":"","addresses":{},"version":"1.0",
		"last_seen":"2026-03-01T11:55:00Z","capacity":{"total":0,"used":0,"free":0},"slots":2,"running":0,
		"certificate_not_after":"2026-03-02T06:00:00Z"}`
	UserRow = `{"id":"u1","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-28T12:00:00Z","index":9,
		"name":"ada","full_name":"Ada L","email":"ada@example.org","groups":["Operators","Auditors"],"enabled":true,
		"origin":"cluster","origins":["cluster","sesam-1","sesam-2"],"sync":"waiting","waiting":["sesam-2"],
		"waiting_until":"2026-03-02T00:00:00Z"}`
	GroupRow = `{"id":"operators","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":1,
		"name":"Operators","description":"Keep backups going",
		"rights":["nodes:read","data:read","backups:read","backups:run"],"rank":60,"members":2,"predefined":true,
		"origin":"cluster","enabled":true}`
	ClientRow = `{"id":"c1","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":3,
		"name":"web-1","address":"web-1.example.org","labels":{"tier":"front"},"repository":"web-1",
		"origin":"cluster","copies":2,"placement":{"managers":{"sites":["fra","ber"],"labels":{}},
		"storages":{"sites":[],"labels":{"class":"disk"}},"spread":"site"}}`
	SesamClientRow = `{"id":"v1.client.1","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z",
		"index":3,"name":"db-1","address":"","labels":{},"repository":"","copies":0,
		"placement":{"managers":{"sites":[],"labels":{}},"storages":{"sites":[],"labels":{}},"spread":""},
		"origin":"sesam-1","stale":true}`
	TaskRow = `{"id":"t1","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":4,
		"name":"web-data","client":"web-1","source":{"paths":["/srv/data","/etc"],"exclude":["*.tmp"]},
		"level":"incremental","retention":{"daily":7,"weekly":4},"schedule":"nightly","enabled":true,"nodes":[],
		"readers":1,
		"origin":"cluster"}`
	CommandTaskRow = `{"id":"t2","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":5,
		"name":"db","client":"db-1","source":{"command":["pg_dump","db"],"name":"db.sql"},"level":"full",
		"retention":{},"schedule":null,"enabled":false,"nodes":["backup-1"],"readers":1,"origin":"cluster"}`
	ScheduleRow = `{"id":"s1","created_at":"2026-02-01T00:00:00Z","updated_at":"2026-02-01T00:00:00Z","index":2,
		"name":"nightly","cron":"30 2 * * *","zone":"Europe/Berlin","missed":"run_once","enabled":true,"tasks":1,
		"next_at":"2026-03-02T01:30:00Z","origin":"cluster"}`
	SucceededBackupRow = `{"id":"b1","created_at":"2026-03-01T10:00:00Z","updated_at":"2026-03-01T10:00:00Z","index":20,
		"task":"web-data","client":"web-1","repository":"web-1","storages":["storage-1"],"level":"incremental",
		"slot":null,"snapshot":"k1","status":"succeeded","attempt":1,"cancelling":false,"node":"backup-1",
		"started_at":"2026-03-01T10:00:01Z","finished_at":"2026-03-01T10:02:04Z","error":null,
		"stats":{"files":12345,"bytes":5368709120,"new_files":10,"new_bytes":1536,"warnings":0}}`
	RunningBackupRow = `{"id":"b2","created_at":"2026-03-01T11:59:00Z","updated_at":"2026-03-01T11:59:00Z","index":21,
		"task":"","client":"db-1","repository":"db-1","storages":["storage-1"],"level":"full","slot":null,
		"snapshot":"","status":"running","attempt":2,"cancelling":false,"node":"backup-2",
		"started_at":"2026-03-01T11:59:30Z","finished_at":null,"error":null,"stats":{"files":0,"bytes":0,
		"new_files":0,"new_bytes":0,"warnings":0},"progress":{"phase":"upload","files":10,"bytes":512,
		"total_files":20,"total_bytes":1024,"uploaded":100,"errors":0,"rate":256,"eta":"2s","item":"/srv/x"}}`
	FailedBackupRow = `{"id":"b3","created_at":"2026-02-20T12:00:00Z","updated_at":"2026-02-20T12:00:00Z","index":22,
		"task":"web-data","client":"web-1","repository":"web-1","storages":[],"level":"incremental","slot":null,
		"snapshot":"","status":"failed","attempt":5,"cancelling":false,"node":"backup-1",
		"started_at":"2026-02-20T12:00:00Z","finished_at":"2026-02-20T12:00:00Z","error":"no space\u001b[31m left",
		"stats":{"files":0,"bytes":0,"new_files":0,"new_bytes":0,"warnings":0}}`
	LostBackupRow = `{"id":"b4","created_at":"2026-02-27T10:00:00Z","updated_at":"2026-02-27T10:00:00Z","index":23,
		"task":"web-data","lost":true,"condition":"lost","client":"web-1","repository":"web-1","storages":["storage-1"],
		"level":"incremental","slot":null,"snapshot":"k0","status":"succeeded","attempt":1,"cancelling":false,
		"node":"backup-1","started_at":"2026-02-27T10:00:00Z","finished_at":"2026-02-27T10:01:00Z","error":null,
		"stats":{"files":12,"bytes":1024,"new_files":12,"new_bytes":1024,"warnings":0}}`
	JoinTokenRow = `{"id":"k1","created_at":"2026-03-01T11:30:00Z","updated_at":"2026-03-01T11:30:00Z","index":30,
		"name":"","roles":["backup-manager","backup-storage"],"uses":10,"used":3,"revoked":false,
		"expires_at":"2026-03-01T12:30:00Z"}`
	APITokenRow = `{"id":"k2","created_at":"2026-03-01T11:30:00Z","updated_at":"2026-03-01T11:30:00Z","index":31,
		"name":"report","user":"ada","revoked":true,"expires_at":null}`
	CertRow = `{"id":"0a1b","created_at":"2026-03-01T06:00:00Z","updated_at":"2026-03-01T06:00:00Z","index":12,
		"kind":"member","status":"active","node":"backup-1","roles":["backup-manager"],
		"not_before":"2026-03-01T06:00:00Z","not_after":"2026-03-02T06:00:00Z","revoked_at":null}`
	EventRow = `{"id":"0000000000000009-0000","created_at":"2026-03-01T11:00:00Z",
		"updated_at":"2026-03-01T11:00:00Z","index":9,"by":"user:ada","actor":"user:ada","action":"user.create",
		"object":{"kind":"users","id":"u2","name":"bob"},"result":"denied","detail":"user ada may not",
		"request_id":"r9"}`

	// NoLeaderResponse is an error response while there is no leader.
	NoLeaderResponse = `{"status":503,"code":"unavailable","detail":"the managers have no leader at the ` +
		`moment; try again","request_id":"r7"}`
)
