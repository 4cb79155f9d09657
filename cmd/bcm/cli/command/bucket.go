package command

import (
	"time"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// FullScrubText says what a full scrub downloads and costs, such as "1.20 TiB for about 118.75 USD".
func FullScrubText(s client.FullScrub) string {
	if s.Cost == nil {
		return format.Size(s.Bytes)
	}

	return format.Size(s.Bytes) + " for " + format.Estimate(s.Cost.Amount, s.Cost.Currency)
}

// LockedText describes deleted data that waits for the end of its locks, or returns "" if there is
// none.
func (a *App) LockedText(bytes int64, until *time.Time) string {
	if bytes == 0 {
		return ""
	}

	return format.Size(bytes) + " until " + a.Time(format.Value(until))
}
