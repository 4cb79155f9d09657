package backup

import (
	"bcm/cmd/sesamsim/table"
)

// schedules define when tasks run. Times of day are in milliseconds.
func schedules() *table.Schema {
	fields := []table.Field{
		{Name: "name", Required: true, Max: 255},
		{Name: "pBase", First: "DAILY"},
		{
			Name:  "pCount",
			Kind:  table.Integer,
			First: int64(1),
		},
		{
			Name:  "pSubCount",
			Kind:  table.Integer,
			First: int64(0),
		},
	}

	for _, day := range []string{"mo", "tu", "we", "th", "fr", "sa", "su"} {
		fields = append(fields, table.Field{
			Name:  day,
			Kind:  table.Boolean,
			First: false,
		})
	}

	return &table.Schema{
		Name:   "schedules",
		Key:    "name",
		Origin: "Schedules",
		Fields: append(fields, []table.Field{
			{
				Name:  "absFlag",
				Kind:  table.Boolean,
				First: false,
			},
			{
				Name:  "cycFlag",
				Kind:  table.Boolean,
				First: false,
			},
			{Name: "startDate", Kind: table.Moment},
			{
				Name:  "startTime",
				Kind:  table.Integer,
				First: int64(0),
			},
			{Name: "endDate", Kind: table.Moment},
			{Name: "endTime", Kind: table.Integer},
			{Name: "duration", Kind: table.Integer},
			{
				Name:  "lifeTime",
				Kind:  table.Integer,
				First: int64(0),
			},
			{
				Name:  "exec",
				Kind:  table.Boolean,
				First: true,
			},
			{Name: "usercomment"},
		}...),
	}
}

// commands are run by command events. A new server has none.
func commands() *table.Schema {
	return &table.Schema{
		Name: "commands",
		Key:  "name",
		Fields: []table.Field{
			{Name: "name", Required: true, Max: 255},
			{Name: "owner"},
			{
				Name:  "type",
				Short: "name",
				First: "EXECUTE",
			},
			{Name: "command"},
			{Name: "usercomment"},
		},
	}
}
