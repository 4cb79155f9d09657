// Package providers runs real providers of logins for tests: OpenLDAP, Samba as a domain controller, and
// npm's oidc-provider. Each listens on loopback, and ends with its test. A test is skipped if its server is
// not installed.
package providers
