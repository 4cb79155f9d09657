package fsm

// Right is something that a group may do, written as an area, a colon and a verb.
type Right string

// The rights. Everyone who is logged in has Self. All stands for every right, including
// those of later versions.
const (
	AllRights         Right = "*"
	SelfRight         Right = "self"
	NodesRead         Right = "nodes:read"
	NodesWrite        Right = "nodes:write"
	UsersRead         Right = "users:read"
	UsersWrite        Right = "users:write"
	GroupsRead        Right = "groups:read"
	GroupsWrite       Right = "groups:write"
	TokensRead        Right = "tokens:read"
	TokensWrite       Right = "tokens:write"
	CertificatesRead  Right = "certificates:read"
	CertificatesWrite Right = "certificates:write"
	DataRead          Right = "data:read" // clients, tasks, schedules, repositories, assignments
	DataWrite         Right = "data:write"
	BackupsRead       Right = "backups:read"
	BackupsRun        Right = "backups:run"
	BackupsRestore    Right = "backups:restore"
	BackupsDelete     Right = "backups:delete"
	ClusterRead       Right = "cluster:read"
	ClusterWrite      Right = "cluster:write"
	EventsRead        Right = "events:read"
)

// BackupsDownload is the part of [BackupsRestore] that a [Limit] can take away. No group lists it.
const BackupsDownload Right = "backups:download"

// Rights returns every right that a group can be given, without [AllRights] and [SelfRight].
func Rights() []Right {
	return []Right{
		NodesRead, NodesWrite, UsersRead, UsersWrite, GroupsRead, GroupsWrite, TokensRead, TokensWrite,
		CertificatesRead, CertificatesWrite, DataRead, DataWrite,
		BackupsRead, BackupsRun, BackupsRestore, BackupsDelete, ClusterRead, ClusterWrite, EventsRead,
	}
}
