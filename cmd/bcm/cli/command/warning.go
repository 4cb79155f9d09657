package command

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"bcm/cmd/bcm/cli/format"
)

// noticeHeader has sentences of a manager for the user.
const noticeHeader = "Bcm-Notice"

// UnsearchedHeader marks the response to a search that could not read backups, and gives the reason.
const UnsearchedHeader = "Bcm-Unsearched"

type warnings struct {
	output   func() io.Writer
	printed  sync.Map // has the texts
	notedOld atomic.Bool
}

// Warn prints a warning on standard error, each only once.
func (a *App) Warn(text string) {
	_, printed := a.warnings.printed.LoadOrStore(text, true)
	if !printed && a.warnings.output != nil {
		fmt.Fprintln(a.warnings.output(), "warning:", format.Line(text))
	}
}
