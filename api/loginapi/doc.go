// Package loginapi has the routes with which people log in, and those for their sessions, their second
// factors and the providers that know them.
//
// Managers share no memory, so an unfinished login is a ticket that the client keeps. Any manager can finish
// it, and the state makes sure that it works once.
package loginapi
