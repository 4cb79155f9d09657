package fsm

import (
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// Conduct is a name that api/client has shown to other people's programs.
//
// Deprecated: use [TaskOptions].
type Conduct = TaskOptions

// Pair is a name that api/client has shown to other people's programs.
//
// Deprecated: use [KeyPair].
type Pair = KeyPair

// MirrorKind is a name that api/client has shown to other people's programs.
//
// Deprecated: use [RemoteKind].
type MirrorKind = RemoteKind

// Meta is a name that api/client has shown to other people's programs.
//
// Deprecated: use [table.Meta].
type Meta = table.Meta

// Time is a name that api/client has shown to other people's programs.
//
// Deprecated: use [table.Time].
type Time = table.Time

// Rule is a name that api/client has shown to other people's programs.
//
// Deprecated: use [calendar.Rule].
type Rule = calendar.Rule

// Table is a name that api/client has shown to other people's programs.
//
// Deprecated: use [table.Table].
type Table[T any] = table.Table[T]

// At converts t.
//
// Deprecated: use [table.At].
func At(t time.Time) table.Time { return table.At(t) }

// IsGood reports the same as [Backup.IsStored].
//
// Deprecated: A stored backup may be damaged; see [View.Condition].
func (b *Backup) IsGood() bool { return b.IsStored() }

// Drained is like IsDrained, but takes evidence of any age.
//
// Deprecated: use [Tables.IsDrained].
func (t *Tables) Drained(n *Node) bool { return t.IsDrained(n, n.ModeChangedAt) }

// MayHealPrimary reports whether an old copy has data that must stay for now.
//
// Deprecated: use [Tables.PurgeVerdict].
func (c Replica) MayHealPrimary(now table.Time) bool {
	return c.isOldWithData() && !c.purgeRequest().Verdict(now).Permits()
}
