// Package pkitest makes keys and certificates for the tests of other packages.
package pkitest
