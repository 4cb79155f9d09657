package command

import (
	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// CheckAlerts returns the error for exit code 3 if there are alerts other than notices.
func CheckAlerts(all []client.Alert) error {
	causes, consequences := 0, 0
	for _, a := range all {
		switch {
		case a.Severity == "notice":
		case a.CausedBy != nil:
			consequences++
		default:
			causes++
		}
	}

	switch {
	case consequences > 0:
		return usage.Unmetf("%s with %s", format.Plural(causes, "alert"), format.Plural(consequences, "consequence"))
	case causes > 0:
		return usage.Unmetf("%s", format.Plural(causes, "alert"))
	}

	return nil
}
