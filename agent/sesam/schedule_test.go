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
		{`{"pBase":"DAILY","pCount":1,"startTime":0}`, "[]"},
		{`{"pBase":"DAILY","pCount":1,"mo":true,"cycFlag":true,"startTime":0}`, "[]"},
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
