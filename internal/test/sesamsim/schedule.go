package sesamsim

import "bcm/internal/test/sesamsim/table"

// schedules returns the schema of schedules, which define when tasks run. Times of day are in milliseconds.
func schedules() *table.Schema {
	fields := []table.Field{
		{
			Name:      "name",
			Required:  true,
			MaxLength: 255,
		},
		{Name: "pBase", Default: "DAILY"},
		{
			Name:    "pCount",
			Kind:    table.Integer,
			Default: int64(1),
		},
		{
			Name:    "pSubCount",
			Kind:    table.Integer,
			Default: int64(0),
		},
	}

	for _, day := range weekdayFields {
		fields = append(fields, table.Field{
			Name:    day,
			Kind:    table.Boolean,
			Default: false,
		})
	}

	return &table.Schema{
		Name:      "schedules",
		Key:       "name",
		ACLOrigin: "Schedules",
		Fields: append(fields, []table.Field{
			{
				Name:    "absFlag",
				Kind:    table.Boolean,
				Default: false,
			},
			{
				Name:    "cycFlag",
				Kind:    table.Boolean,
				Default: false,
			},
			{Name: "startDate", Kind: table.Moment},
			{
				Name:    "startTime",
				Kind:    table.Integer,
				Default: int64(0),
			},
			{Name: "endDate", Kind: table.Moment},
			{Name: "endTime", Kind: table.Integer},
			{Name: "duration", Kind: table.Integer},
			{
				Name:    "lifeTime",
				Kind:    table.Integer,
				Default: int64(0),
			},
			{
				Name:    "exec",
				Kind:    table.Boolean,
				Default: true,
			},
			{Name: "usercomment"},
			// The days of the period CALENDAR. No call for calendars is known.
			{
				Name:   "dates",
				Kind:   table.List,
				Hidden: true,
			},
		}...),
	}
}

// commands returns the schema of the commands that command events run. A new server has none.
func commands() *table.Schema {
	return &table.Schema{
		Name: "commands",
		Key:  "name",
		Fields: []table.Field{
			{
				Name:      "name",
				Required:  true,
				MaxLength: 255,
			},
			{Name: "owner"},
			{
				Name:      "type",
				Shorthand: "name",
				Default:   "EXECUTE",
			},
			{Name: "command"},
			{Name: "usercomment"},
		},
	}
}
