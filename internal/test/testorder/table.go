// Package testorder is the table of late, resent and missing groups that the ordered reader and each of its users must
// pass, in simulated time.
package testorder

import "time"

const ms = time.Millisecond

// table returns the cases. Those with audio have a frame in each group, those with video fifty.
func table() []*script {
	return []*script{
		video("in order"),
		audio("an audio group is 130 ms late").delay(10, 130*ms),
		audio("three groups arrive in reverse").delay(10, 70*ms).delay(11, 35*ms),
		audio("one group is lost and the next but one is late").drop(10).delay(12, 130*ms),
		audio("a group is ten seconds late").tooLate(10, 10*time.Second),
		audio("a group is lost").drop(10),
		audio("a group is lost and can be fetched").drop(10).fetchable(10),
		audio("six groups are lost and can be fetched").drop(10, 11, 12, 13, 14, 15).fetchable(10, 11, 12, 13, 14, 15),
		audio("the last group is lost").drop(audioGroups - 1),
		video("a video group is reset and sent again").reset(5, 10).resend(5, 300*ms),
		video("a group is sent again after the next has begun").reset(5, 45).resend(5, 1200*ms),
		video("a group is reset before its first frame").reset(5, 0).resend(5, 300*ms),
		video("a group is reset for good").reset(5, 10),
		video("a group is reset and can be fetched").reset(5, 10).fetchable(5),
		video("numbers in steps of 1,000").renumber(func(i uint64) uint64 { return 1000 * i }),
		video("timestamps as numbers").renumber(func(i uint64) uint64 { return 1_800_000_000_000_000 + 1_000_003*i }),
		video("numbers leap once").renumber(func(i uint64) uint64 { return i + i/5<<40 }),
		audio("declared numbers").declare(byTime),
		audio("declared numbers, and groups arrive in reverse").declare(byTime).delay(10, 70*ms).delay(11, 35*ms),
		audio("declared numbers, and groups are lost").declare(byTime).drop(5, 10, 15, 20, 25),
		audio("declared numbers, and lost groups can be fetched").declare(byTime).drop(10, 20).fetchable(10, 20),
		audio("declared holes of any size, and a group is late").declare(func(i uint64) uint64 { return i + i/3*7 + i/20<<61 }).delay(12, 130*ms),
		video("the track breaks").breaks(),
	}
}

func byTime(i uint64) uint64 { return 20_000 * i }

const audioGroups, videoGroups, frameTime = 30, 9, 20 * ms

// script is what a publisher sends.
type script struct {
	name     string
	video    bool
	groups   []*group
	sparse   bool // readers may take unused numbers for lost groups
	declared bool // the publisher declares the numbers that it leaves out
	broken   bool // the track ends with an error
}

// group is a group of a script. Its frames are frameTime apart.
type group struct {
	number uint64
	start  time.Duration // of its first frame
	frames int

	delay     time.Duration
	tooLate   bool // only a reader that keeps no order can use it
	dropped   bool
	fetchable bool
	sent      int           // frames before it is reset; all = it is not
	resent    time.Duration // after its start; 0 = never
}

func newScript(name string, groups, frames int) *script {
	s := &script{name: name, video: frames > 1}
	for i := range groups {
		start := time.Duration(i*frames) * frameTime
		s.groups = append(s.groups, &group{number: uint64(i), start: start, frames: frames, sent: frames})
	}
	return s
}

func audio(name string) *script { return newScript(name, audioGroups, 1) }
func video(name string) *script { return newScript(name, videoGroups, 50) }

func (s *script) declare(number func(uint64) uint64) *script {
	s.renumber(number)
	s.sparse, s.declared = false, true
	return s
}

func (s *script) delay(group int, by time.Duration) *script {
	s.groups[group].delay = by
	return s
}

func (s *script) tooLate(group int, by time.Duration) *script {
	s.groups[group].tooLate = true
	return s.delay(group, by)
}

func (s *script) drop(groups ...int) *script {
	for _, i := range groups {
		s.groups[i].dropped = true
	}
	return s
}

func (s *script) fetchable(groups ...int) *script {
	for _, i := range groups {
		s.groups[i].fetchable = true
	}
	return s
}

func (s *script) reset(group, after int) *script {
	s.groups[group].sent = after
	return s
}

func (s *script) resend(group int, at time.Duration) *script {
	s.groups[group].resent = at
	return s
}

func (s *script) renumber(number func(uint64) uint64) *script {
	for _, g := range s.groups {
		g.number = number(g.number)
	}
	s.sparse = true
	return s
}

func (s *script) breaks() *script {
	s.broken = true
	return s
}

// expected returns how many frames of a group a user gets.
func (g *group) expected(u User) int {
	switch {
	case g.fetchable && u.Fetches, g.resent > 0:
		return g.frames
	case g.dropped, g.tooLate && !u.Unordered:
		return 0
	}
	return g.sent
}
