package model

// Retention sets how many backups of a task are kept. If all fields are zero, all backups are
// kept.
type Retention struct {
	Last    int `json:"last,omitempty"`
	Hourly  int `json:"hourly,omitempty"`
	Daily   int `json:"daily,omitempty"`
	Weekly  int `json:"weekly,omitempty"`
	Monthly int `json:"monthly,omitempty"`
	Yearly  int `json:"yearly,omitempty"`

	// For a PostgreSQL server: for how many hours before its newest backup any moment can be restored
	LogHours int `json:"log_hours,omitempty"`
}
