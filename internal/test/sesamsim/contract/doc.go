// Package contract has the table of the calls that real SEP sesam servers are known to accept. The simulator takes no
// other form of these calls, and tests check that bcm sends nothing else.
package contract
