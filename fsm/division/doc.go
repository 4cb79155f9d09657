// Package division only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package division

import "bcm/fsm"

type (
	// Amount is [fsm.Amount].
	Amount = fsm.Amount
	// Coordination is [fsm.Coordination].
	Coordination = fsm.Coordination
	// End is [fsm.PartEnd].
	End = fsm.PartEnd
	// EndedPart is [fsm.EndedPart].
	EndedPart = fsm.EndedPart
	// HeldPart is [fsm.HeldPart].
	HeldPart = fsm.HeldPart
	// Reading is [fsm.Reading].
	Reading = fsm.Reading
	// Result is [fsm.PartResult].
	Result = fsm.PartResult
	// Work is [fsm.PartWork].
	Work = fsm.PartWork
)

// Their values.
const (
	Complete   = fsm.EndComplete
	Stopped    = fsm.EndStopped
	Failed     = fsm.EndFailed
	Hopeless   = fsm.EndPermanentFailure
	OtherFiles = fsm.EndSourceMismatch
	Returned   = fsm.EndReturned
)
