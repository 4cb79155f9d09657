// Package sesam implements the role sesam-server, which manages SEP sesam servers. The standing
// order names the servers that this node monitors: the role reads each of them every few
// seconds and reports changes to the cluster. Other orders:
//
//   - sync brings a server's objects to the state that the cluster wants, step by step,
//     and reads them again before it reports success;
//   - change creates, changes or removes a client with its tasks, events and access lists;
//   - launch starts a task and follows the backup to its end;
//   - certify installs an HTTPS certificate and its key. It needs a node on the server's
//     own host, configured by [Host], and restores the old files if the server doesn't
//     present the new certificate.
//
// The package relies only on what the vendor documents and on what public programs are known to
// use. It reads tolerantly: fields may be missing, and numbers may be strings. It writes only
// forms that are known to work. If a server doesn't support something, that is reported as a
// missing capability, with the reason.
//
// [Check] tries the same readers and writers on a server, also without a grid.
//
// Package rest has the client for the servers' API.
//
// Guarantees for the server's owner:
//
//   - A refused login isn't repeated until the account's settings change or a long time
//     has passed, so that accounts don't get locked.
//   - Only the certificate that a user has trusted is accepted.
//   - Redirects aren't followed.
//   - Nothing that has savesets is deleted.
//   - Requests that could take effect twice aren't repeated.
//   - Passwords are never read back, reported or logged.
package sesam
