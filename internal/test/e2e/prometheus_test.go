package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// Prometheus with the configuration in deploy/ scrapes every member, and every metric in
// the alert rules exists.
func testPrometheus(t *testing.T, g *testGrid, source string) {
	testenv.Long(t, "it runs Prometheus, a drill and a scrub")

	program, err := exec.LookPath("prometheus")
	if err != nil {
		t.Skip("SKIPPED: prometheus was not found; install it to run this test")
	}

	p := startPrometheus(t, g, program)
	g.eventually("every member is scraped", func() error { return p.scrapes(g) })
	backup := g.backup(g.newTask(source))
	done := g.waitFor(backup, "succeeded") // so that metrics of backups, drills and scrubs exist

	for _, work := range [][]string{
		{"backup", "drill", done.ID},
		{"storage", "repository", "scrub", done.Repository, "--wait"},
	} {
		if out, err := g.run(work...); err != nil {
			t.Fatalf("%v: %v\n%s", work, err, out)
		}
	}

	rules, err := os.ReadFile("../../../deploy/prometheus/alerts.yml")
	check(t, err)
	names := regexp.MustCompile(`\bbcm_[a-z_]+`).FindAllString(string(rules), -1)
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		if name != "bcm_alerts" { // a healthy grid has none
			g.eventually(name+" is there", func() error { return p.checkMetric(name) })
		}
	}

	g.eventually("all alerts are evaluated", p.rules)
}

// scraper is a Prometheus process.
type scraper struct{ base string }

func startPrometheus(t *testing.T, g *testGrid, program string) *scraper {
	t.Helper()
	dir := t.TempDir()
	if out, err := g.run("group", "show", "Auditors"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	check(t, os.WriteFile(filepath.Join(dir, "password"), []byte("only programs know it 7\n"), 0o600))
	out, err := g.run("user", "create", "prometheus", "--group", "Auditors", "--password-file",
		filepath.Join(dir, "password"))
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	token, err := g.run("token", "create", "--api", "--name", "prometheus", "--user", "prometheus", "-q")
	if err != nil {
		t.Fatalf("%v\n%s", err, token)
	}

	check(t, os.WriteFile(filepath.Join(dir, "bcm-token"), []byte(strings.TrimSpace(token)), 0o600))
	ca, err := os.ReadFile(g.file.CA)
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, "bcm-ca.pem"), ca, 0o600))
	configure(t, g, dir)

	cmd := exec.Command(program, "--config.file", filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path", filepath.Join(dir, "data"),
		"--web.listen-address", "127.0.0.1:0")
	address := g.monitor.start(t, "prometheus", cmd).await(`msg="Listening on" address=(127\.0\.0\.1:\d+)\s`)

	return &scraper{base: "http://" + address}
}

// configure writes the files of deploy/ with the addresses of this cluster.
func configure(t *testing.T, g *testGrid, dir string) {
	t.Helper()
	rules, err := os.ReadFile("../../../deploy/prometheus/alerts.yml")
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, "alerts.yml"), rules, 0o600))
	config, err := os.ReadFile("../../../deploy/prometheus/prometheus.yml")
	check(t, err)
	text := strings.NewReplacer("/etc/prometheus", dir, "_interval: 15s", "_interval: 1s").Replace(string(config))
	example := regexp.MustCompile(`( +- [a-z0-9-]+\.example\.org:\d+\n)+`)

	jobs := [][]string{nil, nil}
	for _, m := range g.file.Managers {
		jobs[0] = append(jobs[0], strings.TrimPrefix(m.URL, "https://"))
	}

	for _, n := range g.file.Nodes {
		jobs[1] = append(jobs[1], strings.TrimSuffix(strings.TrimPrefix(n.Metrics, "http://"), "/metrics"))
	}

	text = example.ReplaceAllStringFunc(text, func(string) string {
		targets := jobs[0]
		jobs = jobs[1:]
		return "          - " + strings.Join(targets, "\n          - ") + "\n"
	})

	check(t, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(text), 0o600))
}

func (p *scraper) get(path string, out any) error {
	resp, err := http.Get(p.base + path)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return json.NewDecoder(resp.Body).Decode(out)
}

// scrapes returns an error unless every member is scraped successfully.
func (p *scraper) scrapes(g *testGrid) error {
	var found struct {
		Data struct {
			ActiveTargets []struct{ ScrapeURL, Health, LastError string }
		}
	}
	if err := p.get("/api/v1/targets?state=active", &found); err != nil {
		return err
	}

	for _, target := range found.Data.ActiveTargets {
		if target.Health != "up" {
			return fmt.Errorf("%s is %s: %s", target.ScrapeURL, target.Health, target.LastError)
		}
	}

	if want := len(g.file.Managers) + len(g.file.Nodes); len(found.Data.ActiveTargets) != want {
		return fmt.Errorf("there are %d targets for %d members", len(found.Data.ActiveTargets), want)
	}

	return nil
}

// checkMetric returns an error if a metric doesn't exist.
func (p *scraper) checkMetric(name string) error {
	var found struct {
		Data struct{ Result []any }
	}
	if err := p.get("/api/v1/query?query="+url.QueryEscape("count("+name+")"), &found); err != nil {
		return err
	}
	if len(found.Data.Result) == 0 {
		return errors.New("there is no such metric")
	}

	return nil
}

// rules returns an error unless all alerts are evaluated successfully.
func (p *scraper) rules() error {
	var found struct {
		Data struct {
			Groups []struct {
				Rules []struct{ Name, Health, LastError string }
			}
		}
	}
	if err := p.get("/api/v1/rules", &found); err != nil {
		return err
	}

	evaluated := 0
	for _, group := range found.Data.Groups {
		for _, r := range group.Rules {
			if r.Health != "ok" {
				return fmt.Errorf("alert %s is %s: %s", r.Name, r.Health, r.LastError)
			}
			evaluated++
		}
	}

	if evaluated == 0 {
		return errors.New("there are no alerts")
	}

	return nil
}
