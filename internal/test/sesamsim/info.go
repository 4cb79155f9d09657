package sesamsim

import (
	"fmt"
	"html"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/table"
)

// restPort is the port that a server reports, whatever its real port is.
const restPort = 11401

func (s *Server) infoRoutes() []api.Route {
	oldInfo := access.Public // assumption: it isn't known whether this call needs a login
	if !s.Guesses.GuessedCalls {
		oldInfo = access.View
	}

	return []api.Route{
		api.Get(api.V2+"server/info", access.View, s.info),
		api.Get(api.V1+"server/getInfo", oldInfo, s.info),
		api.Post(api.V2+"licenses/info", access.Monitor, s.license),
		api.Get(api.V1, access.Public, s.help),
	}
}

func (s *Server) info(*api.Call) (any, error) {
	full := s.Release.Version
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}

	return map[string]any{
		"name":        s.Name,
		"hostName":    host,
		"release":     full,
		"kernel":      full[:strings.LastIndexByte(full, '.')],
		"os":          runtime.GOOS,
		"serverOs":    runtime.GOOS,
		"dbType":      "postgres",
		"javaVersion": "17.0.8",
		"timezone":    s.Zone.String(),
		"restPort":    restPort,
	}, nil
}

// license returns the output of a real server's command-line tool, one line per element.
func (s *Server) license(c *api.Call) (any, error) {
	if _, err := c.BodyObject(); err != nil {
		return nil, err
	}

	return c.View(func(t *table.Tx) (any, error) {
		used := 0.0
		for _, r := range t.All("datastores") {
			used += float64(r.Int("used"))
		}

		return []string{
			"License: " + s.Lacks().Licence.state(t),
			"Edition: Simulator",
			"Customer        : Test",
			"Maintenance expiration date " + t.Now.In(s.Zone).AddDate(1, 0, 0).Format(time.DateOnly),
			fmt.Sprintf("%.2f TB of 100.00 TB FrontSide", used/(1<<40)),
		}, nil
	})
}

// help returns the page about the API that a server shows to browsers.
func (s *Server) help(*api.Call) (any, error) {
	var b strings.Builder
	b.WriteString("<!DOCTYPE html>\n<html><head><title>REST API</title></head><body>\n<h1>REST API " +
		html.EscapeString(s.Release.Version) + " (simulator)</h1>\n<ul>\n")

	isMissing := func(l api.Lack) bool { return l.Status == http.StatusNotFound }
	for _, r := range s.Routes() {
		if slices.ContainsFunc(s.LacksOf(r.Method, r.Path), isMissing) {
			continue
		}
		fmt.Fprintf(&b, "<li><code>%s %s</code></li>\n", r.Method, html.EscapeString(r.Path))
	}

	b.WriteString("</ul>\n</body></html>\n")
	return api.Raw{ContentType: "text/html;charset=UTF-8", Body: b.String()}, nil
}
