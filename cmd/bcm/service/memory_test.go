package service

import "testing"

func TestMemoryLimitLeavesRoomForGarbage(t *testing.T) {
	tests := []struct {
		name        string
		allowed     garbageLimit
		inUse, want uint64 // in MiB
	}{
		{"idle agent", agentGarbage, 20, 160},
		{"agent near its lowest limit", agentGarbage, 150, 224},
		{"large agent", agentGarbage, 1000, 1216},
		{"small manager", managerGarbage, 100, 480},
		{"large manager", managerGarbage, 1000, 1408},
	}
	for _, tt := range tests {
		if got := tt.allowed.memoryLimit(tt.inUse<<20) >> 20; got != int64(tt.want) {
			t.Errorf("%s: got %d MiB, want %d", tt.name, got, tt.want)
		}
	}
}
