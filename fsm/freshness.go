package fsm

// Freshness says how recent a view must be.
type Freshness struct {
	index        uint64
	linearizable bool
}

// Local accepts the state that this member has.
func Local() Freshness { return Freshness{} }

// AtLeast requires the entry at index; the reader waits for it.
func AtLeast(index uint64) Freshness { return Freshness{index: index} }

// Linearizable requires every write that any member acknowledged before the read began.
func Linearizable() Freshness { return Freshness{linearizable: true} }

// Index returns the entry that the view must contain.
func (f Freshness) Index() uint64 { return f.index }

// IsLinearizable reports whether the leader must be asked.
func (f Freshness) IsLinearizable() bool { return f.linearizable }
