package division

import "bcm/fsm/run"

// MaxResultsInOrder is how many results an order has. Later ones follow when the coordinator has
// collected these.
const MaxResultsInOrder = 32

// Coordination is the part of a run's order that lets its node divide the run. It changes while the
// node works on the order.
type Coordination struct {
	Readers int  `cbor:"readers"` // at least 2
	Auto    bool `cbor:"auto,omitempty"`

	// Epoch is the current one. If it changes, the state was restored, and the parts are lost.
	Epoch   uint64      `cbor:"epoch,omitempty"`
	Session string      `cbor:"session,omitempty"` // to which the results belong
	Results []EndedPart `cbor:"results,omitempty"` // that were not collected yet
}

// EndedPart is the result of a part, for the coordinator.
type EndedPart struct {
	Number int    `cbor:"number"`
	Node   string `cbor:"node,omitempty"`
	Result Result `cbor:"result"`
}

// Reading is the part of a reader's order that names the run and the reader's parts. It changes
// while the node works on the order.
type Reading struct {
	Kind    string    `cbor:"kind"` // of the run's order
	Run     string    `cbor:"run"`
	Attempt int32     `cbor:"attempt"`
	Fence   run.Fence `cbor:"fence"`

	// Shares is the number by which the reader divides the limits of the source.
	Shares int        `cbor:"shares"`
	Parts  []HeldPart `cbor:"parts,omitempty"` // in the order in which to work on them
}

// HeldPart is a part in the order of its reader. Number and Try together identify it.
type HeldPart struct {
	Work
	Try      int32 `cbor:"try"`
	Stop     bool  `cbor:"stop,omitempty"`     // end it early and keep what is done
	Recalled bool  `cbor:"recalled,omitempty"` // return it unless it has begun
}
