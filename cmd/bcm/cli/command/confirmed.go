package command

import (
	"errors"

	"github.com/spf13/cobra"

	"bcm/api/problem"
	"bcm/fsm"
)

// Confirmations has the values with which a request says what its user has confirmed.
type Confirmations struct {
	KeepBackups  *string // for the header [problem.KeepBackupsHeader]
	AllowOverlap *bool   // for the field [problem.OverlapField]
}

// SendConfirmed sends a change. If the manager wants an effect of it confirmed, it asks and sends the change again.
func (a *App) SendConfirmed(cmd *cobra.Command, yes bool, send func(Confirmations) ([]byte, error)) ([]byte, error) {
	given := Confirmations{KeepBackups: new("true")}

	for {
		data, err := send(given)
		refusal, ok := errors.AsType[*fsm.Error](err)
		if !ok || len(refusal.Fields) == 0 {
			return data, err
		}

		effect := refusal.Fields[0]
		switch {
		case effect.Field == problem.KeepBackupsHeader && given.KeepBackups != nil:
			given.KeepBackups = nil
		case effect.Field == problem.OverlapField && given.AllowOverlap == nil:
			given.AllowOverlap = new(true)
		default:
			return data, err
		}

		if err := a.Confirm(cmd, yes, "%s", effect.Message); err != nil {
			return nil, err
		}
	}
}
