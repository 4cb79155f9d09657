package fsm

import (
	"slices"
	"strings"
	"unicode/utf8"
)

var olderCommands = strings.NewReplacer(
	"bcm storage repository ", "bcm repository ",
	"bcm storage remove ", "bcm node remove ",
	"bcm server sync ", "bcm sync ",
	"bcm server check ", "bcm node check ",
	"bcm server enable ", "bcm node enable ",
	"bcm server mode ", "bcm node mode ",
	"bcm server update ", "bcm node update ",
	"bcm server move,", "bcm client assign --move,",
)

// StoredText returns advice in the words of the version in use. Older managers apply the same entry, and all must
// store the same text.
func (tx *Tx) StoredText(text string) string {
	if !tx.ReplaysBefore(16) {
		return text
	}

	return olderCommands.Replace(text)
}

// StoredError returns a refusal with the texts of [Tx.StoredText].
func (tx *Tx) StoredError(refused *Error) *Error {
	e := *refused
	e.Message = tx.StoredText(e.Message)
	e.Fields, e.Names = slices.Clone(e.Fields), slices.Clone(e.Names)
	e.Mentions = slices.DeleteFunc(slices.Clone(e.Mentions), func(o ObjectRef) bool {
		return tx.ReplaysBefore(16) || !utf8.ValidString(o.ID+o.Name) // a refused name may be anything
	})
	if len(e.Mentions) == 0 {
		e.Mentions = nil
	}

	for i := range e.Fields {
		e.Fields[i].Message = tx.StoredText(e.Fields[i].Message)
	}
	for i := range e.Names {
		e.Names[i] = tx.StoredText(e.Names[i])
	}

	return &e
}
