package calendar

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
	_ "time/tzdata"
)

// schedule has a cron expression or a calendar.
type schedule struct {
	Cron     string
	Calendar []Rule
}

func slotsIn(t *testing.T, s *schedule, zone string) (*Slots, *time.Location) {
	t.Helper()
	slots, err := New(s.Cron, s.Calendar, zone, false)
	if err != nil {
		t.Fatal(err)
	}

	return slots, slots.Zone()
}

// slotsAfter returns the n slots after a moment, in the local time of their zone.
func slotsAfter(t *testing.T, s *schedule, zone, begin string, n int) (list []string) {
	t.Helper()
	slots, at := slotsIn(t, s, zone)
	now, err := time.ParseInLocation("2006-01-02 15:04", begin, at)
	if err != nil {
		t.Fatal(err)
	}

	for range n {
		now = slots.Next(now)
		list = append(list, now.In(at).Format("2006-01-02 15:04 -0700"))
	}

	return list
}

func TestCalendar(t *testing.T) {
	rule := func(r Rule) *schedule { return &schedule{Calendar: []Rule{r}} }
	at := []string{"02:30"}
	for _, c := range []struct {
		name string
		s    *schedule
		want []string
	}{
		{
			name: "daily, twice",
			s:    rule(Rule{At: []string{"18:00", "06:15"}}),
			want: []string{"01-15 18:00", "01-16 06:15", "01-16 18:00"},
		},
		{
			name: "weekly",
			s:    rule(Rule{Weekdays: []string{"mon", "fri"}, At: at}),
			want: []string{"01-16 02:30", "01-19 02:30", "01-23 02:30"},
		},
		{name: "monthly", s: rule(Rule{Day: 31, At: at}), want: []string{"01-31 02:30", "03-31 02:30", "05-31 02:30"}},
		{
			name: "the last of the month",
			s:    rule(Rule{Day: -1, At: at}),
			want: []string{"01-31 02:30", "02-28 02:30", "03-31 02:30"},
		},
		{
			name: "the first Sunday",
			s:    rule(Rule{Weekdays: []string{"sun"}, Nth: 1, At: at}),
			want: []string{"02-01 02:30", "03-01 02:30", "04-05 02:30"},
		},
		{
			name: "the fifth Friday",
			s:    rule(Rule{Weekdays: []string{"fri"}, Nth: 5, At: at}),
			want: []string{"01-30 02:30", "05-29 02:30", "07-31 02:30"},
		},
		{
			name: "the last Sunday",
			s:    rule(Rule{Weekdays: []string{"sun"}, Nth: -1, At: at}),
			want: []string{"01-25 02:30", "02-22 02:30", "03-29 03:00"},
		},
		{
			name: "any of several",
			s: &schedule{
				Calendar: []Rule{
					{Day: 1, At: at},
					{Weekdays: []string{"sun"}, Nth: 1, At: at},
					{Day: 2, At: []string{"00:00"}},
				},
			},
			want: []string{"02-01 02:30", "02-02 00:00", "03-01 02:30"},
		},
	} {
		got := slotsAfter(t, c.s, "Europe/Berlin", "2026-01-15 12:00", len(c.want))
		for i, want := range c.want {
			if got[i][5:16] != want {
				t.Errorf("%s: slot %d is %s, not %s", c.name, i, got[i], want)
			}
		}
	}
}

// Clocks skip a time of day in spring and repeat one in autumn. In both cases, a slot
// exists exactly once.
func TestDaylightSaving(t *testing.T) {
	cron := func(expr string) *schedule { return &schedule{Cron: expr} }
	for _, c := range []struct {
		name, zone, begin string
		s                 *schedule
		want              []string
	}{
		{
			name:  "left out",
			zone:  "Europe/Berlin",
			begin: "2026-03-28 12:00",
			s:     cron("30 2 * * *"),
			want:  []string{"2026-03-29 03:00 +0200", "2026-03-30 02:30 +0200"},
		},
		{
			name:  "two left out are one",
			zone:  "Europe/Berlin",
			begin: "2026-03-29 00:00",
			s:     cron("15,45 2 * * *"),
			want:  []string{"2026-03-29 03:00 +0200", "2026-03-30 02:15 +0200"},
		},
		{
			name:  "twice",
			zone:  "Europe/Berlin",
			begin: "2026-10-24 12:00",
			s:     cron("30 2 * * *"),
			want:  []string{"2026-10-25 02:30 +0200", "2026-10-26 02:30 +0100"},
		},
		{
			name:  "every hour, left out",
			zone:  "Europe/Berlin",
			begin: "2026-03-29 00:40",
			s:     cron("30 * * * *"),
			want:  []string{"2026-03-29 01:30 +0100", "2026-03-29 03:30 +0200"},
		},
		{
			name:  "every hour, twice",
			zone:  "Europe/Berlin",
			begin: "2026-10-25 01:40",
			s:     cron("30 * * * *"),
			want:  []string{"2026-10-25 02:30 +0200", "2026-10-25 02:30 +0100", "2026-10-25 03:30 +0100"},
		},
		{
			name:  "New York, left out",
			zone:  "America/New_York",
			begin: "2026-03-07 12:00",
			s:     cron("15 2 * * *"),
			want:  []string{"2026-03-08 03:00 -0400", "2026-03-09 02:15 -0400"},
		},
		{
			name:  "New York, twice",
			zone:  "America/New_York",
			begin: "2026-10-31 12:00",
			s:     cron("15 1 * * *"),
			want:  []string{"2026-11-01 01:15 -0400", "2026-11-02 01:15 -0500"},
		},
		{
			name:  "half an hour, left out",
			zone:  "Australia/Lord_Howe",
			begin: "2026-10-03 12:00",
			s:     cron("10 2 * * *"),
			want:  []string{"2026-10-04 02:30 +1100", "2026-10-05 02:10 +1100"},
		},
		{
			name:  "half an hour, twice",
			zone:  "Australia/Lord_Howe",
			begin: "2026-04-04 12:00",
			s:     cron("45 1 * * *"),
			want:  []string{"2026-04-05 01:45 +1100", "2026-04-06 01:45 +1030"},
		},
		{
			name:  "midnight left out",
			zone:  "Africa/Cairo",
			begin: "2026-04-23 12:00",
			s:     cron("0 0 * * *"),
			want:  []string{"2026-04-24 01:00 +0300", "2026-04-25 00:00 +0300"},
		},
	} {
		if got := slotsAfter(t, c.s, c.zone, c.begin, len(c.want)); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, not %v", c.name, got, c.want)
		}
	}
}

// In real time zones, a daily slot exists exactly once each day, whatever its time. Slots
// increase, and the last slot up to a moment is the one that was next before.
func TestSlotsProperties(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for _, zone := range []string{
		"Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Africa/Cairo", "Asia/Kolkata", "UTC",
	} {
		for hour := range 5 { // the hours in which clocks change
			clock := fmt.Sprintf("%02d:%02d", hour, rnd.IntN(60))
			s := &schedule{Calendar: []Rule{{At: []string{clock}}}}
			slots, at := slotsIn(t, s, zone)
			now := time.Date(2026, 1, 1, 12, 0, 0, 0, at)
			for day := 2; day < 366; day++ {
				slot := slots.Next(now)
				local := slot.In(at)
				want := time.Date(2026, 1, day, 12, 0, 0, 0, at)
				if !slot.After(now) || local.YearDay() != want.YearDay() {
					t.Fatalf("%s at %s: after %v comes %v, not a moment of day %d", zone, clock, now, local, day)
				}

				_, offset := local.Zone()
				_, before := local.Add(-1).Zone()
				text := local.Format("15:04")
				if text != clock && (text < clock || offset <= before) { // only where clocks skip the time of the slot
					t.Fatalf("%s at %s: the slot is at %v", zone, clock, local)
				}

				between := slot.Add(time.Duration(rnd.Int64N(int64(22 * time.Hour))))
				if last := slots.Last(between); !last.Equal(slot) {
					t.Fatalf("%s at %s: the last slot up to %v is %v, not %v", zone, clock, between, last, slot)
				}

				now = between
			}
		}
	}
}

// An hourly schedule runs every 60 minutes, even when clocks change.
func TestHourlySlotsFollowTime(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "America/New_York"} {
		slots, _ := slotsIn(t, &schedule{Cron: "20 * * * *"}, zone)
		for _, month := range []time.Month{time.March, time.October} { // clocks change in these months and in November
			begin := time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC)
			last := slots.Next(begin)
			for last.Before(begin.AddDate(0, 0, 40)) {
				next := slots.Next(last)
				if next.Sub(last) != time.Hour {
					t.Fatalf("%s: after %v comes %v", zone, last, next)
				}
				last = next
			}
		}
	}
}

func TestSlotsThatNeverCome(t *testing.T) {
	start := time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC)
	slots, _ := slotsIn(t, &schedule{Cron: "0 0 30 2 *"}, "UTC")
	next, last := slots.Next(start), slots.Last(start)
	if !next.IsZero() || !last.IsZero() {
		t.Errorf("next %v, last %v", next, last)
	}

	rare, _ := slotsIn(t, &schedule{Cron: "0 0 29 2 *"}, "UTC")
	if last := rare.Last(time.Date(2104, 1, 1, 0, 0, 0, 0, time.UTC)); last.Year() != 2096 {
		t.Errorf("the last leap day before 2104 is %v", last)
	}
}
