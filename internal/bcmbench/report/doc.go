// Package report collects figures and prints them beside their goals.
package report
