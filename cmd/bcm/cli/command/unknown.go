package command

import (
	"fmt"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// UnknownDataText describes the unknown repositories on a storage, "" if it has none.
func UnknownDataText(data *client.UnknownData) string {
	if data == nil {
		return ""
	}

	return fmt.Sprintf("%d with %s (bcm storage repository unknown)", data.Count, format.Size(data.Bytes))
}
