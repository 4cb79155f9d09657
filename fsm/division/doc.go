// Package division only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package division

import "bcm/fsm"

// The types.
type (
	Amount       = fsm.Amount
	Coordination = fsm.Coordination
	End          = fsm.PartEnd
	EndedPart    = fsm.EndedPart
	HeldPart     = fsm.HeldPart
	Reading      = fsm.Reading
	Result       = fsm.PartResult
	Work         = fsm.PartWork
)

// Their values.
const (
	Complete   = fsm.EndComplete
	Stopped    = fsm.EndStopped
	Failed     = fsm.EndFailed
	Hopeless   = fsm.EndHopeless
	OtherFiles = fsm.EndOtherFiles
	Returned   = fsm.EndReturned
)
