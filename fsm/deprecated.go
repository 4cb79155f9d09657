package fsm

import (
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// Other names of types that the Go package api/client shows.
//
// Deprecated: they are kept for other people's programs. Use the names on the right.
type (
	Conduct    = TaskOptions
	Pair       = KeyPair
	MirrorKind = RemoteKind
	Meta       = table.Meta
	Time       = table.Time
	Rule       = calendar.Rule

	Table[T any] = table.Table[T]
)

// At converts t.
//
// Deprecated: use [table.At].
func At(t time.Time) table.Time { return table.At(t) }
