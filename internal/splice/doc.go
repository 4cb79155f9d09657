// Package splice relays a connection so that each end can tell an abort from the end of the data.
//
// In protocols such as FTP, the end of a connection is the end of the file. A relay that closed normally
// after an error would make a truncated file look complete.
package splice
