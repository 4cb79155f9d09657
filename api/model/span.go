package model

import (
	"time"

	"bcm/fsm"
)

// Span is a time to any moment of which a database can be restored, by the clock of its server.
type Span struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// ShowSpans returns nil if there are none.
func ShowSpans(all fsm.Spans) (shown []Span) {
	for _, s := range all {
		shown = append(shown, Span{s.From.Time(), s.To.Time()})
	}
	return shown
}

// ShowCovers returns the span of a backup or a snapshot as a list, which is empty unless it is of a database.
func ShowCovers(c *fsm.Cursor) []Span { return ShowSpans(fsm.Spans{}.With(fsm.ValueOf(c).Covers)) }
