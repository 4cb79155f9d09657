// Package httpscert manages the certificates that a manager presents on its HTTPS port, where
// users and programs reach the API and the console. It also implements the manager's role for
// orders to install one.
//
// A manager has up to two certificates there. Its own one, signed by the cluster's CA, is for
// members and joining nodes, which use the server name [pki.MemberServerName]. An additional one is
// installed by an order: it was uploaded, issued by the cluster's CA for more names, or issued by
// an external authority. Clients get the additional one if it is valid for the name or address that
// they connect to, and the manager's own one otherwise.
//
// An installation has three steps: new handshakes use the certificate, the manager connects to
// its own port to check that, and only then the certificate is written to disk, with a backup
// of the previous one. If the check fails, new handshakes use the previous certificate again. A
// manager that is killed meanwhile restarts with the previous certificate, and the order is
// repeated.
package httpscert
