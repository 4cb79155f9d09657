package api

import (
	"bcm/api/accessapi"
	"bcm/api/backupapi"
	"bcm/api/bucketapi"
	"bcm/api/clusterapi"
	"bcm/api/configapi"
	"bcm/api/loginapi"
	"bcm/api/notificationapi"
	"bcm/api/reportapi"
	"bcm/api/rest"
	"bcm/api/sesamapi"
	"bcm/api/taskapi"
)

// nouns lists everything that the API offers. The router, the OpenAPI document and the event stream
// are built from it. The stream has its topics in this order.
func nouns(a *rest.API) []rest.Definition {
	return []rest.Definition{
		clusterapi.NodeNoun(),
		clusterapi.NodeEventNoun(),
		clusterapi.JoinArea(),
		clusterapi.ProgramArea(),
		clusterapi.ServerArea(),
		clusterapi.ServerListArea(),
		sesamapi.ServerObjectNoun(),
		sesamapi.SyncNoun(),
		sesamapi.ProxyArea(),
		accessapi.UserNoun(),
		accessapi.GroupNoun(),
		loginapi.LoginArea(),
		loginapi.AccountArea(),
		loginapi.FactorArea(),
		loginapi.SessionNoun(),
		loginapi.ProviderNoun(),
		accessapi.AccessArea(),
		accessapi.ACLNoun(),
		sesamapi.CredentialNoun(),
		accessapi.JoinTokenNoun(),
		accessapi.APITokenNoun(),
		taskapi.ClientNoun(),
		taskapi.TaskNoun(),
		taskapi.ScheduleNoun(),
		configapi.Area(),
		reportapi.Area(),
		backupapi.RepositoryNoun(),
		backupapi.UnknownRepositoryNoun(),
		backupapi.SnapshotArea(),
		bucketapi.BucketNoun(a.Now),
		taskapi.AssignmentNoun(),
		taskapi.MoveNoun(),
		clusterapi.CertificateNoun(),
		clusterapi.RotationArea(),
		backupapi.BackupNoun(),
		backupapi.BinArea(),
		backupapi.BalanceArea(),
		backupapi.BackupFileArea(),
		backupapi.FileSearchArea(),
		backupapi.JobNoun(),
		backupapi.RestoreNoun(),
		backupapi.VerificationNoun(),
		backupapi.DrillNoun(),
		backupapi.DivisionArea(),
		accessapi.ApprovalNoun(a.Now),
		clusterapi.EventNoun(),
		notificationapi.ReceiverNoun(),
		notificationapi.NotificationNoun(),
		notificationapi.MailServerArea(),
		notificationapi.AlertArea(),
		clusterapi.ClusterArea{},
		clusterapi.StateCopyArea(),
		clusterapi.SettingArea(),
		clusterapi.MonitorArea(),
		clusterapi.HealthArea(),
		clusterapi.OverviewArea(),
		clusterapi.StreamArea(),
		clusterapi.DocumentArea(),
	}
}
