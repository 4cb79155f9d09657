// Package rights asks a simulated SEP sesam server what a password can do. Its tests check with random histories that
// people gain only the rights that a person has given.
package rights
