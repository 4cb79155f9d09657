package sesamsim

import (
	"bcm/internal/test/sesamsim/access"
	"bcm/internal/test/sesamsim/api"
	"bcm/internal/test/sesamsim/apierror"
	"bcm/internal/test/sesamsim/table"
)

func (s *Server) loginRoutes() []api.Route {
	return []api.Route{
		api.Post(api.V2+"auth/login", access.Public, s.login),
		api.Get(api.V2+"auth/logout", access.Public, s.logout),
		api.Post(api.V1+"server/login", access.Public, s.loginV1),
	}
}

// login returns a session: a plain string in 5.1, an object from 5.2 on. Every type of login is
// treated like CLASSIC.
func (s *Server) login(c *api.Call) (any, error) {
	body, err := c.BodyObject()
	if err != nil {
		return nil, err
	}

	name, ok1 := table.AsText(body["username"])
	secret, ok2 := table.AsText(body["secret"])
	if !ok1 || !ok2 {
		return nil, apierror.BadRequest("username and secret are required")
	}

	id, err := s.Accounts.Login(name, secret)
	if err != nil {
		return nil, err
	}
	if s.Release.LoginReturnsString {
		return id, nil
	}

	return map[string]any{"sessionId": id}, nil
}

// loginV1 is the login of API version 1: the body is ["user","password"], and the response is
// the session as plain text.
func (s *Server) loginV1(c *api.Call) (any, error) {
	l, err := c.BodyList()
	if err != nil {
		return nil, err
	}
	if len(l) != 2 {
		return nil, apierror.BadRequest("a list of user and password is required")
	}

	name, ok1 := table.AsText(l[0])
	secret, ok2 := table.AsText(l[1])
	if !ok1 || !ok2 {
		return nil, apierror.BadRequest("a list of user and password is required")
	}

	id, err := s.Accounts.Login(name, secret)
	if err != nil {
		return nil, err
	}

	return api.Raw{ContentType: "text/plain;charset=UTF-8", Body: id}, nil
}

// logout succeeds even if the session has already ended.
func (s *Server) logout(c *api.Call) (any, error) {
	s.Accounts.Logout(c.Request)
	return nil, nil
}
