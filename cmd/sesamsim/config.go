package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"
	_ "time/tzdata" // so that the server's time zone is available on any host

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/apierror"
)

// options are the command-line options.
type options struct {
	listen         string
	readyFile      string
	dataDir        string
	iniDir         string // empty: <data-dir>/ini
	releaseName    string
	release        sesamsim.Release
	name           string
	zoneName       string
	zone           *time.Location
	admin          string
	password       string
	httpsOnly      bool
	certificate    string
	privateKey     string
	localAccess    bool
	passwordPolicy string
	lockAfter      int
	sessionTTL     time.Duration
	demo           bool
	control        bool
	logLevel       string
	profilePath    string
	profile        sesamsim.Profile
	seed           uint64
	faults         sesamsim.FaultConfig
	runs           sesamsim.Runs
	strict         bool
	guesses        sesamsim.Guesses
	lacksJSON      string
	lacks          sesamsim.Lacks
	branchName     string
	branch         sesamsim.Branch
	bulk           sesamsim.Bulk
	schedules      bool
	catchUp        bool
	data           dataOptions
	given          func(flag string) bool
}

// flags defines the flags. -z, -k and their long forms are those of the real REST server.
func (o *options) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.listen, "listen", "127.0.0.1:11401",
		"address for http and https; port 0 picks a free port, which is reused with the same --ready-file")
	f.StringVar(&o.readyFile, "ready-file", "", "also write the ready line to this file")
	f.StringVar(&o.dataDir, "data-dir", "", "directory for all data; without it, data is lost at exit")
	f.StringVar(&o.iniDir, "ini-dir", "", "directory with sm.ini and ssl/sesam.https.{crt,key} (default DATA-DIR/ini)")
	f.StringVar(&o.releaseName, "release", "5.2", "release to simulate: 5.1 or 5.2")
	f.StringVar(&o.name, "name", "sesam", "name of the server")
	f.StringVar(&o.zoneName, "timezone", "Europe/Berlin", "time zone of the server")
	f.StringVar(&o.admin, "admin", "Administrator", "name of the superuser")
	f.StringVar(&o.password, "password", "sesam", "password of the superuser on a new server")
	f.BoolVar(&o.httpsOnly, "https-only", false, "refuse plain http")
	f.StringVarP(&o.certificate, "sslCertificate", "z", "",
		"certificate file (PEM); takes precedence over the ini directory")
	f.StringVarP(&o.privateKey, "sslPrivateKey", "k", "", "key file (PEM) of --sslCertificate")
	f.BoolVar(&o.localAccess, "local-full-access", false,
		"requests from this host need no credentials (also localFullAccess=true in sm.ini)")
	f.StringVar(&o.passwordPolicy, "password-policy", "none", "required passwords: none (any password) or complex")
	f.IntVar(&o.lockAfter, "lock-after", 0, "lock an account after this many consecutive failed logins; 0: never")
	f.DurationVar(&o.sessionTTL, "session-ttl", 30*time.Minute, "time until an idle session expires")
	f.BoolVar(&o.demo, "demo", false, "fill a new server with demo data")
	f.BoolVar(&o.control, "control", false,
		"provide the control endpoint /sesamsim/v1, with the credentials of --admin and --password")
	f.StringVar(&o.logLevel, "log-level", "info", "trace, debug, info, warn or error; the log goes to stderr")
	f.StringVar(&o.profilePath, "profile", "", "JSON file with roles, directories and names of result fields")
	f.Uint64Var(&o.seed, "seed", 1, "seed of the random generator")
	o.faultFlags(c)
	o.runFlags(c)
	o.behaviourFlags(c)
	o.data.flags(c)
	o.given = f.Changed
}

func (o *options) behaviourFlags(c *cobra.Command) {
	f := c.Flags()
	f.BoolVar(&o.strict, "strict", false, "turn off each guess that no flag sets, and refuse plain http")

	for _, guess := range o.guesses.Flags() {
		f.BoolVar(guess.Holds, guess.Name, true, "guess: "+guess.Usage)
	}

	f.StringVar(&o.lacksJSON, "lacks", "", `lacks as JSON: {"clock":"-3h","calls":[{"paths":["acls*"],"status":403}]}`)
	f.StringVar(&o.branchName, "branch", "", "fill a new server like a healthy branch of a company: munich or chicago")
	f.IntVar(&o.bulk.Tasks, "tasks", 0, "add this many nightly tasks to a new server")
	f.IntVar(&o.bulk.Nights, "nights", 30, "number of past results of each of the --tasks")
	f.BoolVar(&o.schedules, "schedules", true, "schedules start backups")
	f.BoolVar(&o.catchUp, "catch-up", false, "at a start, add the backups that were missed (default with --branch)")
}

func (o *options) faultFlags(c *cobra.Command) {
	f, to := c.Flags(), &o.faults
	f.DurationVar((*time.Duration)(&to.Latency), "fault-latency", 0, "delay of each response")
	f.DurationVar((*time.Duration)(&to.Jitter), "fault-jitter", 0, "additional random delay, up to this")
	f.Float64Var(&to.ErrorRate, "fault-errors", 0, "share of requests that fail, 0 to 1")
	f.IntVar(&to.ErrorStatus, "fault-error-status", 500, "status of the failed requests")
	f.Float64Var(&to.DisconnectRate, "fault-disconnects", 0, "share of requests whose connection is closed, 0 to 1")
	f.Float64Var(&to.WrongRate, "fault-wrong", 0, "share of requests that get a wrong response, 0 to 1")
	f.StringVar(&to.WrongKind, "fault-wrong-kind", "html",
		"kind of wrong response: "+strings.Join(sesamsim.WrongKinds(), ", "))
	f.StringVar(&to.RedirectTarget, "fault-elsewhere", "https://elsewhere.invalid/",
		"target of the wrong response redirect")
	f.StringVar(&to.When, "fault-when", "before",
		"whether errors and disconnects occur before or after the request takes effect")
	f.StringSliceVar(&to.Paths, "fault-paths", nil, "only for paths with these prefixes")
	f.IntVar(&to.Times, "fault-times", 0, "maximum number of errors, disconnects and wrong responses; 0: no limit")
}

func (o *options) runFlags(c *cobra.Command) {
	f, to := c.Flags(), &o.runs
	f.DurationVar((*time.Duration)(&to.QueueTime), "queue-time", 200*time.Millisecond,
		"time that a backup waits in the queue")
	f.DurationVar((*time.Duration)(&to.RunTime), "run-time", 2*time.Second, "time that a backup is active")
	f.StringToIntVar(&to.FinalStateWeights, "backup-ends", nil,
		"weights of final states, such as SUCCESSFUL=9,INFO=1,ERROR=1,CANCELLED=1; by default all backups succeed")
}

// complete validates the options and sets derived ones.
func (o *options) complete() error {
	var ok bool
	if o.release, ok = sesamsim.Releases()[o.releaseName]; !ok {
		return fmt.Errorf("--release %q: 5.1 and 5.2 can be simulated", o.releaseName)
	}

	var err error
	if o.zone, err = time.LoadLocation(o.zoneName); err != nil {
		return fmt.Errorf("--timezone: %w", err)
	}
	if hclog.LevelFromString(o.logLevel) == hclog.NoLevel {
		return fmt.Errorf("--log-level %q: trace, debug, info, warn or error", o.logLevel)
	}
	if o.passwordPolicy != "none" && o.passwordPolicy != "complex" {
		return fmt.Errorf("--password-policy %q: none or complex", o.passwordPolicy)
	}
	if (o.certificate == "") != (o.privateKey == "") {
		return errors.New("--sslCertificate and --sslPrivateKey must be used together")
	}
	if o.admin == "" || o.password == "" || o.sessionTTL <= 0 || o.lockAfter < 0 {
		return errors.New(
			"--admin, --password and --session-ttl must not be empty, and --lock-after must not be negative")
	}
	if o.iniDir == "" && o.dataDir != "" {
		o.iniDir = filepath.Join(o.dataDir, "ini")
	}
	if err := o.data.complete(o.iniDir); err != nil {
		return err
	}
	if err := o.faults.Validate(); err != nil {
		return err
	}
	if err := o.runs.Validate(); err != nil {
		return err
	}

	return o.completeBehaviour()
}

// completeBehaviour applies --strict, and reads the lacks, the branch and the profile.
func (o *options) completeBehaviour() (err error) {
	imply := func(flag string, option *bool, value bool) {
		if !o.given(flag) {
			*option = value
		}
	}

	imply("https-only", &o.httpsOnly, o.strict)
	imply("catch-up", &o.catchUp, o.branchName != "")

	for _, guess := range o.guesses.Flags() {
		imply(guess.Name, guess.Holds, !o.strict)
	}

	if o.lacks, err = parseLacks([]byte(o.lacksJSON)); err != nil {
		return fmt.Errorf("--lacks: %s", apierror.From(err).Message)
	}

	switch {
	case min(o.bulk.Tasks, o.bulk.Nights) < 0 || o.bulk.Tasks > 100_000 || o.bulk.Nights > 3660:
		return errors.New("--tasks must be between 0 and 100000, and --nights between 0 and 3660")
	case o.branchName != "" && o.demo:
		return errors.New("use either --branch or --demo")
	case o.branchName != "":
		if o.branch, err = sesamsim.ReadBranch(o.branchName); err != nil {
			return fmt.Errorf("--branch: %w", err)
		}
	}

	o.profile, err = sesamsim.ReadProfile(o.profilePath, o.guesses.UsualIDs)
	return err
}

// resourceConfig returns the configuration of the resources.
func (o *options) resourceConfig(now func() time.Time, random func(int) int) sesamsim.Config {
	return sesamsim.Config{
		Name:             o.name,
		Release:          o.release,
		Zone:             o.zone,
		Profile:          o.profile,
		Password:         o.password,
		ComplexPasswords: o.passwordPolicy == "complex",
		Demo:             o.demo,
		Branch:           o.branch,
		Bulk:             o.bulk,
		Schedules:        o.schedules,
		CatchUp:          o.catchUp,
		Guesses:          o.guesses,
		Runs:             o.runs,
		Random:           random,
		Access: access.Config{
			Admin:       o.admin,
			LockAfter:   o.lockAfter,
			SessionTTL:  o.sessionTTL,
			LocalAccess: o.localAccess,
			Directories: o.profile.Directories,
			Now:         now,
		},
	}
}
