package command

import "bcm/fsm"

// TakesAccess reports whether a command may end a session or a token, or take a right away.
func TakesAccess(cmd fsm.Command) bool {
	switch c := cmd.(type) {
	case *RemoveUser, *ChangePassword, *ResetFactors, *RevokeToken, *EndSession, *RemoveGroup, *PutACL:
		return true
	case *UpdateUser:
		return isSwitchedOff(c.Enabled) || c.Groups != nil || c.Password != nil
	case *UpdateGroup:
		return isSwitchedOff(c.Enabled) || c.Rights != nil || c.Limit != (LimitChange{})
	case *PutProvider:
		return c.Disabled
	}

	return false
}

func isSwitchedOff(enabled *bool) bool { return enabled != nil && !*enabled }
