// Package certcmd has the commands that record, install and revoke certificates.
package certcmd
