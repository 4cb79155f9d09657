package main

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func (env *testEnv) setLacks(lacks string) response {
	env.Helper()
	return env.do("PUT", controlPath+"lacks", lacks)
}

func TestLacksOfCalls(t *testing.T) {
	env := newTestEnv(t, "--demo")
	answer := func(base string) string {
		a := env.post(base+"clients/find/", `{"name":["web-1","db-1","mail-1"]}`)
		return fmt.Sprint(a.status, " ", a.text)
	}
	normal, data := answer(v2), env.get(controlPath+"data").text

	for lack, want := range map[string]string{
		`"status":404`:             `404 {"error":"CLIENT_ERROR_NOT_FOUND"`,
		`"status":403`:             `403 {"error":"CLIENT_ERROR_FORBIDDEN"`,
		`"status":502`:             `502 {"error"`,
		`"form":"wrapped"`:         `200 {"payload":[{`,
		`"form":"html"`:            `200 <!DOCTYPE`,
		`"form":"null"`:            `200 null`,
		`"form":"empty"`:           `200 []`,
		`"form":"snake_case"`:      `"access_mode"`,
		`"form":"text_dates"`:      `"mtime":"01.03.2026 13:00"`,
		`"rename":{"name":"host"}`: `"host":"db-1"`,
		`"rename":{"id":""}`:       `"accessState":0,"location"`,
		`"set":{"permit":"maybe"}`: `"permit":"maybe"`,
		`"ignore":["name"]`:        `"name":"sesam"`,
	} {
		env.setLacks(`{"calls":[{"paths":["clients*"],` + lack + `}]}`).json()
		if got := answer(v2); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", lack, got, want)
		}
		if got := answer(adminAPI); got != normal {
			t.Errorf("%s changes the control endpoint: %s", lack, got)
		}

		env.get("mediapools").wantColumn("name", `["DISK","TAPE"]`)
		env.clock.advance(time.Minute)
	}

	env.setLacks("{}").json()
	if answer(v2) != normal || env.get(controlPath+"data").text != data {
		t.Error("the lacks have changed the server")
	}
}

func TestBadLacksChangeNothing(t *testing.T) {
	env := newTestEnv(t, `--lacks={"calls":[{"paths":["clients"],"status":404}]}`)
	for _, lacks := range []string{
		`{"call":[]}`, `{"clock":"soon"}`, `{"licence":{"clients":-1}}`, `{"calls":[{"status":404}]}`,
		`{"calls":[{"paths":["*"],"status":200}]}`, `{"calls":[{"paths":["*"],"form":"xml"}]}`,
		`{"calls":[{"paths":["*"],"method":"get"}]}`,
	} {
		env.setLacks(lacks).wantError(400, "CLIENT_ERROR_BAD_REQUEST")
		env.get("clients").wantError(404, "CLIENT_ERROR_NOT_FOUND")
	}

	if strings.Contains(env.get(v1).text, "v2/clients<") {
		t.Error("the help page lists a missing call")
	}
}

func TestWrongClock(t *testing.T) {
	a := newTestEnv(t, `--lacks={"clock":"-3h"}`).post("backups/create", "{}")
	a.wantMembers(`{"startTime":1772355600000}`)

	if got := a.header.Get("Date"); got != "Sun, 01 Mar 2026 09:00:00 GMT" {
		t.Errorf("got the date %s, want 09:00", got)
	}
}

func TestLicence(t *testing.T) {
	for licence, want := range map[string][2]string{
		`{"clients":4}`:    {"ok", "SUCCESSFUL"},
		`{"clients":3}`:    {"exceeded", "ERROR"},
		`{"expired":true}`: {"expired", "ERROR"},
	} {
		env := newTestEnv(t, "--demo", `--lacks={"licence":`+licence+`}`)
		env.prepare("backups/start " + startMail)
		env.clock.advance(time.Minute)
		env.get("backups/tasks/mail").wantMembers(`{"resultsSts":"` + want[1] + `"}`)

		if got := env.post("licenses/info", "{}").text; !strings.Contains(got, "License: "+want[0]) {
			t.Errorf("%s: got %s, want %s", licence, got, want[0])
		}
	}
}
