package daemon

// Version is the version of the program, which a node reports. Package main sets it.
var Version string
