package exclude

// Effect is what a pattern has matched so far. Empty fields mean nothing.
type Effect struct {
	Match string `cbor:",omitempty"` // the first path that it has matched
	Miss  string `cbor:",omitempty"` // the first path that only other programs would have matched
}

// Effects returns the effect of each pattern.
func (l *List) Effects() []Effect {
	effects := make([]Effect, len(l.patterns))
	for i, p := range l.patterns {
		if match := p.firstMatch.Load(); match != nil {
			effects[i].Match = *match
		}
		if miss := p.firstMiss.Load(); miss != nil {
			effects[i].Miss = *miss
		}
	}

	return effects
}

// AddEffects adds the effects that the same patterns had on another part of the source, so that
// [List.Notes] describes all of it.
func (l *List) AddEffects(effects []Effect) {
	for i, e := range effects[:min(len(effects), len(l.patterns))] {
		if e.Match != "" {
			l.patterns[i].firstMatch.CompareAndSwap(nil, &e.Match)
		}
		if e.Miss != "" {
			l.patterns[i].firstMiss.CompareAndSwap(nil, &e.Miss)
		}
	}
}
