// Sesamsim simulates a SEP sesam server for tests. It implements the server's REST API as far
// as it is publicly documented: sessions and Basic authentication, the same calls for all
// resources, tolerance for slightly wrong requests, errors with five members, and backups that
// run to completion. Comments with "Assumption" mark behaviour that isn't documented; clients must
// not rely on it.
//
// The program imports nothing of bcm but its own packages, so that both sides can't share the same
// misunderstanding of the API. Package sesamsim has the endpoints, api the handling of requests,
// access the logins and permissions, and table the stored data. This package reads the command
// line, serves the port and provides the control endpoint. Its tests send requests to whole
// servers.
//
// Faults and lacks are enabled by flags, or at run time by the control endpoint under /sesamsim/v1,
// which exists only with --control. By default, undocumented details are convenient for clients;
// --strict takes the other side of these guesses.
package main
