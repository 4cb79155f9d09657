package sesam

import (
	"encoding/json"
	"fmt"
	"testing"

	"bcm/agent/sesam/rest"
)

// Only schedules of a known form are converted.
func TestCalendar(t *testing.T) {
	for _, c := range []struct{ members, want string }{
		{`{"pBase":"DAILY","pCount":1,"mo":true,"tu":"true","startTime":79200000}`, "[{[mon tue] 0 0 [22:00]}]"},
		{`{"pBase":"WEEKLY","pCount":1,"su":true,"startTime":2700000,"absFlag":false}`, "[{[sun] 0 0 [00:45]}]"},
		{`{"pBase":"WEEKLY","pCount":2,"su":true,"startTime":0}`, "[]"},
		{`{"pBase":"MONTHLY","pCount":1,"su":true,"startTime":0}`, "[]"},
		{`{"pBase":"DAILY","pCount":1,"startTime":0}`, "[{[] 0 0 [00:00]}]"},
		{`{"pBase":"WEEKLY","pCount":1,"fr":true,"startTime":61200000,"absFlag":true}`, "[{[fri] 0 0 [17:00]}]"},
		{`{"pBase":"DAILY","pCount":1,"startTime":"22:00"}`, "[]"},
		{`{"pBase":"DAILY","pCount":1,"mo":true,"cycFlag":true,"startTime":0}`, "[{[mon] 0 0 [00:00]}]"},
		{`{"pBase":"DAILY","pCount":1,"mo":true,"startTime":86400000}`, "[]"},
		{`{"pBase":"DAILY","pCount":1,"mo":true,"startTime":-1}`, "[]"},
		{`{}`, "[]"},
	} {
		var o rest.Object
		if err := json.Unmarshal([]byte(c.members), &o); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(calendarOf(o)); got != c.want {
			t.Errorf("%s: %s, want %s", c.members, got, c.want)
		}
	}
}

func TestPeriod(t *testing.T) {
	const workdays = `"mo":true,"tu":true,"we":true,"th":true,"fr":true`
	for members, hours := range map[string]float64{
		`"pBase":"MINUTELY","pCount":30`:          0.5,
		`"pBase":"HOURLY","pCount":4,` + workdays: 52,
		`"pBase":"DAILY","pCount":3`:              72,
		`"pBase":"WEEKLY","pCount":1,` + workdays: 72,
		`"pBase":"WEEKLY","pCount":2,"su":true`:   14 * 24,
		`"pBase":"WEEKLY","pCount":1`:             7 * 24,
		`"pBase":{"name":"MONTHLY"},"pCount":"1"`: 31 * 24,
		`"pBase":"CALENDAR","pCount":1`:           0,
		`"pBase":"DAILY"`:                         0,
		`"pBase":"YEARLY","pCount":1000000`:       0,
	} {
		var o rest.Object
		if err := json.Unmarshal([]byte("{"+members+"}"), &o); err != nil {
			t.Fatal(err)
		}
		if got := periodOf(o).Hours(); got != hours {
			t.Errorf("%s: got %v hours, want %v", members, got, hours)
		}
	}
}
