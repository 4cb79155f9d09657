package notificationapi

import (
	"time"

	"bcm/api/alerttype"
	"bcm/api/clusterapi"
	"bcm/api/health"
	"bcm/api/notify"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// AlertArea defines the types of alerts, and silences.
func AlertArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/alert-types", fsm.SelfRight, "listAlertTypes", "List the types of alerts",
			rest.Handle(listAlertTypes)),
		rest.Put("/v1/alerts/{alert}/silence", fsm.BackupsRun, "silenceAlert",
			"Stop notifications about an alert", rest.HandleJSON(silenceAlert)),
		rest.Delete("/v1/alerts/{alert}/silence", fsm.BackupsRun, "endSilence",
			"Start notifications about an alert again", rest.NoContent(endSilence)),
	}
}

// AlertTypes lists all types of alerts.
type AlertTypes struct {
	Items []AlertType `json:"items"`
	Total int         `json:"total"`
}

// AlertType is a type of alert.
type AlertType struct {
	// As in the kind of an alert and in the alerts of a receiver
	Name string `json:"name" example:"node_offline"`

	Meaning string `json:"meaning"`
	Remedy  string `json:"remedy"`
}

func listAlertTypes(*rest.Call) (AlertTypes, error) {
	var items []AlertType
	for _, t := range alerttype.All() {
		items = append(items, AlertType{
			Name:    string(t.Name),
			Meaning: t.Meaning,
			Remedy:  t.Remedy,
		})
	}

	return AlertTypes{Items: items, Total: len(items)}, nil
}

// SilenceInput says how long nobody is told about an alert.
type SilenceInput struct {
	// The silence lasts until then, even if the alert ends and returns. Absent until the problem is solved
	Until *time.Time `json:"until,omitempty"`

	Reason string `json:"reason,omitempty"`
}

func silenceAlert(c *rest.Call, in *SilenceInput) (health.Alert, error) {
	cmd := &command.SilenceAlert{Alert: c.PathParam("alert"), Reason: in.Reason}
	if in.Until != nil {
		cmd.Until = table.At(*in.Until)
	}
	if _, err := currentAlert(c, cmd.Alert); err != nil {
		return health.Alert{}, err
	}
	if _, err := c.Apply(cmd); err != nil {
		return health.Alert{}, err
	}

	return currentAlert(c, cmd.Alert)
}

func endSilence(c *rest.Call) error {
	id := c.PathParam("alert")
	known, ok := c.View.KnownAlerts.Get(id)
	if !ok || known.Silence == nil {
		return fsm.Errorf(fsm.NotFound, "alert %q is not silenced", id)
	}

	_, err := c.Apply(&command.SilenceAlert{Alert: id, End: true})
	return err
}

// currentAlert returns an alert that the user may see.
func currentAlert(c *rest.Call, id string) (health.Alert, error) {
	all, err := clusterapi.ListAlerts(c)
	if err != nil {
		return health.Alert{}, err
	}

	for _, a := range all.Items {
		if a.ID == id {
			return a, nil
		}
	}

	return health.Alert{}, fsm.Errorf(fsm.NotFound, "no alert %q; GET /v1/alerts lists the current ones", id)
}

// CurrentAlerts returns all current alerts, for notifications.
func CurrentAlerts(a *rest.API, v *fsm.View) ([]notify.Alert, error) {
	all, err := a.AllAlerts(v)
	if err != nil {
		return nil, err
	}

	out := make([]notify.Alert, 0, len(all.Items))
	for _, one := range all.Items {
		alert := notify.Alert{
			ID:       one.ID,
			Kind:     one.Kind,
			Severity: fsm.Severity(one.Severity),
			Text:     one.Text,
			CausedBy: one.CausedBy,
		}

		alert.Outage, alert.SpreadAt = one.Outage(), one.SpreadAt()
		if one.Since != nil {
			alert.Since = table.At(*one.Since)
		}

		out = append(out, alert)
	}

	return out, nil
}
