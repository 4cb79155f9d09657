package bucket

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
)

func columns(_ *command.App) []format.Column[client.Bucket] {
	return []format.Column[client.Bucket]{
		{Title: "name", Cell: func(b client.Bucket) string { return b.Name }},
		{Title: "storage", Cell: func(b client.Bucket) string { return b.Storage }},
		{
			Title:    "status",
			Cell:     func(b client.Bucket) string { return b.Status },
			IsStatus: true,
		},
		{Title: "lock", Cell: lockText},
		{
			Title:      "used",
			Cell:       func(b client.Bucket) string { return format.Size(b.Used) },
			AlignRight: true,
		},
		{
			Title:      "deleted, locked",
			Cell:       func(b client.Bucket) string { return format.NonZero(b.LockedBytes, format.Size) },
			AlignRight: true,
		},
		{Title: "endpoint", Cell: func(b client.Bucket) string { return b.Location.Endpoint }},
	}
}

func fields(a *command.App, b client.Bucket) []format.Field {
	limit := "no limit"
	if b.Capacity > 0 {
		limit = "at most " + format.Size(b.Capacity)
	}

	locks := format.Value(b.Locks)
	can, cannot := capabilitiesText(b.Check)

	return []format.Field{
		{"Name", b.Name},
		{"ID", b.Id},
		{"Status", format.WithReason(b.Status, b.Reason)},
		{"Endpoint", b.Location.Endpoint},
		{"Region", b.Location.Region},
		{"Storage", b.Storage},
		{"Further storages", strings.Join(b.OtherStorages, ", ")},
		{"Unavailable since", a.Time(format.Value(b.Outage).Since)},
		{"Used", format.Size(b.Used) + "; " + limit},
		{"Deleted but locked", a.LockedText(b.LockedBytes, b.LockedUntil)},
		{"Lock", lockText(b)},
		{"Weakened", format.Value(b.Weakened)},
		{"Locked at least until", a.Time(format.Value(locks.FirstEnd))},
		{"Last renewal", a.Time(format.Value(locks.RenewedAt))},
		{"Renewal failed", locks.Error},
		{"Blobs without a lock", format.NonZero(locks.UnlockedBlobs, format.Count)},
		{"Tampering", tamperingText(a, b.Tampering)},
		{"Last check", a.Time(format.Value(b.Check).At)},
		{"Problems", strings.Join(format.Value(b.Check).Problems, "\n")},
		{"Supports", can},
		{"Lacks", cannot},
		{"Prices", pricesText(b.Prices)},
		{"Minimum duration", durationText(format.Value(b.MinimumDuration))},
		{"Full scrub", "downloads " + command.FullScrubText(b.FullScrub)},
		{"Last report", a.Time(b.ReportedAt)},
	}
}

func lockText(b client.Bucket) string {
	if b.Locks == nil {
		return "none"
	}

	return b.Locks.Mode + ", " + durationText(b.Locks.Period)
}

// durationText writes a duration of the API in days if it is a whole number of them.
func durationText(text string) string {
	const day = 24 * time.Hour

	d, err := time.ParseDuration(text)
	if err != nil || d%day != 0 {
		return text
	}

	return format.Plural(int64(d/day), "day")
}

func tamperingText(a *command.App, t *client.BucketTampering) string {
	if t == nil {
		return ""
	}

	summary := format.Plural(t.Objects, "object") + ", last found " + a.Time(t.LastSeen)
	if t.Acknowledged {
		summary += ", acknowledged"
	}

	lines := []string{summary}
	for _, example := range t.Examples {
		lines = append(lines, format.Line(example))
	}

	return strings.Join(lines, "\n")
}

// capabilitiesText lists the features that a check has found, and those that it has not.
func capabilitiesText(check *client.BucketCheck) (can, cannot string) {
	if check == nil {
		return "", ""
	}

	c := check.Capabilities
	names := make(map[bool][]string)
	for _, feature := range []struct {
		name  string
		found bool
	}{
		{"versions", c.Versions},
		{"object lock", c.ObjectLock},
		{"deletion of versions", c.DeleteVersions},
		{"SHA-256", c.Sha256},
		{"If-None-Match", c.ConditionalCreate},
		{"If-Match", c.ConditionalReplace},
	} {
		names[feature.found] = append(names[feature.found], feature.name)
	}

	return strings.Join(names[true], ", "), strings.Join(names[false], ", ")
}

func pricesText(p *client.BucketPrices) string {
	if p == nil {
		return "none configured"
	}

	price := func(amount float64) string {
		return strings.TrimSpace(strconv.FormatFloat(amount, 'f', -1, 64) + " " + p.Currency)
	}

	return fmt.Sprintf("%s a month for 1 TB stored, %s for 1 TB downloaded\n%s for 1,000 writes, %s for 1,000 reads",
		price(p.Storage), price(p.Download), price(p.Writes), price(p.Reads))
}
