// Package rest is the client for the REST API of a SEP sesam server. It manages the session of an
// account, and reads responses tolerantly: members may be missing, and numbers may be strings.
//
// A [Client] accepts only the certificate that a user has trusted, and follows no redirects. It
// doesn't repeat a refused login for a long time, so that the account doesn't get locked.
package rest
