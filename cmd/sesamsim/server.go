package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
)

// server is one simulated server with its port.
type server struct {
	opt      options
	log      hclog.Logger
	now      func() time.Time
	sim      *sesamsim.Server
	api      *api.Handler
	adminAPI *api.Handler // without lacks, like the server's own GUI
	data     *dataPort    // nil: none
	faults   *sesamsim.FaultInjector
	cert     *sesamsim.CertificateLoader
	requests *requestLog

	port      *sesamsim.Splitter
	http      []*http.Server
	serving   sync.WaitGroup
	closeOnce sync.Once
	closeErr  error
}

// newServer loads the data file or creates a new server, and opens its port. now is the clock
// for everything except faults and connections.
func newServer(opt options, now func() time.Time, log hclog.Logger) (s *server, err error) {
	if opt.iniDir != "" {
		ini, err := readIni(opt.iniDir + "/sm.ini")
		if err != nil {
			return nil, err
		}
		opt.localAccess = opt.localAccess || strings.EqualFold(ini["UI"]["localFullAccess"], "true")
	}

	s = &server{
		opt:      opt,
		log:      log,
		now:      now,
		faults:   sesamsim.NewFaultInjector(opt.seed, opt.faults),
		requests: newRequestLog(),
		cert: &sesamsim.CertificateLoader{
			Name:      opt.name,
			Locations: opt.certLocations,
			NoSpare:   !opt.guesses.SpareCertificate,
			Log:       log,
		},
	}

	s.sim = sesamsim.New(opt.resourceConfig(now, s.faults.IntN), log)
	s.sim.SetLacks(opt.lacks)

	config := api.Config{
		DB:       s.sim.DB,
		Accounts: s.sim.Accounts,
		Routes:   s.sim.Routes(),
		Advance:  s.sim.Advance,
		Now:      s.sim.Now,
		Zone:     opt.zone,
		Log:      log,
	}

	s.adminAPI = api.New(config)
	config.Lacks, config.Remote = s.sim.LacksOf, true
	config.GeneralErrors = !opt.guesses.UsualErrors
	s.api = api.New(config)

	if err := s.open(); err != nil {
		return nil, errors.Join(err, s.sim.DB.Close())
	}

	return s, nil
}

// open loads the data and the certificate, and opens the port.
func (s *server) open() error {
	if err := s.sim.Load(s.opt.dataDir); err != nil {
		return err
	}
	if err := s.cert.Start(); err != nil {
		return err
	}

	last := s.opt.lastReadyLine()
	from, err := sesamsim.Listen(s.opt.listen, portOf(last.URL))
	if err != nil {
		return err
	}

	if s.opt.data.listen != "" {
		if s.data, err = openDataPort(s.opt, portOf(last.DataAddress), s.log.Named("data")); err != nil {
			return errors.Join(err, from.Close())
		}
	}

	s.port = sesamsim.Split(from, s.cert.TLS(), s.opt.httpsOnly)
	return nil
}

// reload loads the certificates of both ports again. A port whose files are unusable keeps its
// certificate.
func (s *server) reload() error {
	if !s.opt.guesses.KeepSessions {
		s.sim.Accounts.ExpireSessions("")
	}
	if s.data == nil {
		return s.cert.Reload()
	}

	return errors.Join(s.data.reload(), s.cert.Reload())
}

// url returns the server's URL for clients on this host.
func (s *server) url() string {
	addr := s.port.Addr().(*net.TCPAddr)
	host := addr.IP.String()
	if addr.IP.IsUnspecified() {
		host = "127.0.0.1"
	}

	return "https://" + net.JoinHostPort(host, fmt.Sprint(addr.Port))
}

// serve handles requests in the background until close is called.
func (s *server) serve() {
	quiet := s.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug})
	handlers := map[net.Listener]http.Handler{s.port.Plain(): s, s.port.Secure(): s}
	if s.data != nil {
		handlers[s.data.listener] = http.NotFoundHandler()
	}

	for from, handler := range handlers {
		h := &http.Server{
			Handler:           handler,
			ErrorLog:          quiet,
			ReadHeaderTimeout: time.Minute,
			IdleTimeout:       5 * time.Minute,
		}

		s.http = append(s.http, h)
		s.serving.Go(func() {
			err := h.Serve(from)
			if !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
				s.log.Error("server stopped unexpectedly", "err", err)
			}
		})
	}

	s.serving.Go(func() {
		if err := s.port.Run(); !errors.Is(err, net.ErrClosed) {
			s.log.Error("listener stopped unexpectedly", "err", err)
		}
	})
}

// close waits briefly for requests in progress, then stops the server.
func (s *server) close() error {
	s.closeOnce.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()

		s.port.Close()
		for _, h := range s.http {
			if err := h.Shutdown(ctx); err != nil {
				s.closeErr = errors.Join(s.closeErr, h.Close())
			}
		}

		s.serving.Wait()
		s.port.Wait()
		s.closeErr = errors.Join(s.closeErr, s.sim.DB.Close())
	})

	return s.closeErr
}

// ServeHTTP handles a request, possibly with a fault.
func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, controlPath) && s.opt.control {
		s.handleControl(r).Send(w)
		return
	}

	w = countingWriter{w, &s.requests.bytesSent}
	w.Header().Set("Date", s.sim.Now().UTC().Format(http.TimeFormat))

	injected := s.faults.Draw(r.URL.Path)
	if injected.Delay > 0 {
		timer := time.NewTimer(injected.Delay)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-r.Context().Done():
			s.requests.add(s.now(), r, "", 0, "gone")
			return
		}
	}

	var reply api.Reply
	var user string
	if injected.AfterEffect || !injected.Fails() || injected.WrongKind != "" {
		reply, user = s.api.Handle(r)
	}

	s.requests.add(s.now(), r, user, reply.Status, injected.Name())
	if r.Method == http.MethodOptions || reply.Status == http.StatusMethodNotAllowed {
		if methods := s.api.AllowedMethods(r.URL.EscapedPath()); methods != "" {
			w.Header().Set("Allow", methods)
		}
	}

	// Read the whole body: over TLS, a client whose connection is closed while it sends never
	// sees the response.
	_, _ = io.Copy(io.Discard, r.Body) // an error means that the client has disconnected
	switch {
	case injected.Disconnect:
		panic(http.ErrAbortHandler)
	case injected.Status == http.StatusServiceUnavailable:
		s.api.ErrorReply(apierror.Unavailable("the connection to the server was lost"), r.URL.String()).Send(w)
	case injected.Status != 0:
		e := apierror.From(apierror.Internal("something went wrong"))
		e.Status = injected.Status
		s.api.ErrorReply(e, r.URL.String()).Send(w)
	case injected.WrongKind != "":
		injected.SendWrong(w, reply)
	default:
		reply.Send(w)
	}
}
