package store

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// noon is when the tests happen.
var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

// suite holds for both databases.
var suite = map[string]func(t *testing.T, s *Store){
	"accounts":                testAccounts,
	"streams":                 testStreams,
	"stream keys":             testStreamKeys,
	"account keys":            testAccountKeys,
	"routes since":            testRoutesSince,
	"only changed routes":     testOnlyChangedRoutesAreRead,
	"recordings stay private": testRecordingsStayPrivate,
	"recordings stay public":  testRecordingsStayPublic,
	"private periods":         testPrivatePeriodsAreJoined,
	"anonymous seats":         testPrivateStreamEndsAnonymousSeats,
	"member replays":          testMemberReplaysExpire,
	"account limits":          testAccountLimits,
	"changes":                 testChanges,
	"held":                    testHeld,
	"signing keys":            testSigningKeys,
	"revisions":               testRevisions,
	"cordons":                 testCordons,
	"members":                 testMembers,
	"region prices":           testRegionPrices,
	"shared withdrawals":      testWithdrawalsAreShared,
	"receipts":                testReceipts,
	"timed events":            testTimedEvents,
	"limits of timed events":  testLimitsOfTimedEvents,
	"seats":                   testSeats,
	"waiting room":            testWaitingRoom,
	"hidden pages":            testHiddenPages,
	"left the queue":          testLeftTheQueue,
	"turns":                   testTurns,
	"renewal":                 testRenewal,
	"hold":                    testHold,
	"closed since":            testClosedSince,
	"kick":                    testKick,
	"absence":                 testAbsence,
	"absence under a limit":   testAbsenceUnderAnAccountsLimit,
	"absent together":         testAbsentTogether,
	"clock set back":          testClockSetBack,
	"prune":                   testPrune,
	"alerts":                  testAlerts,
	"usage":                   testUsage,
	"every byte once":         testEveryByteCountsOnce,
	"end of a month":          testEndOfAMonth,
	"reports leave room":      testReportsLeaveRoom,
	"roll-up":                 testRollUp,
	"usage of links":          testLinkUsage,
	"names of the deleted":    testNamesOfTheDeleted,
	"status of streams":       testStreamStatus,
	"webhooks":                testWebhooks,
	"owners of runs":          testOwnersOfRuns,
	"handovers":               testHandovers,
	"orders to delete":        testDeletionOrders,
	"epochs":                  testEpochs,
	"timeline of a show":      testTimelineOfAShow,
	"new archive":             testTimelinesOfANewArchive,
	"twin returns":            testTwinReturns,
	"twin is lost":            testTwinIsLost,
	"twin is forgotten":       testTwinIsForgotten,
	"two archives":            testTimelineAtTwoArchives,
	"deleting timelines":      testDeletingTimelines,
	"kept timelines":          testKeptTimelines,
	"closed timeline":         testClosedTimelineStaysClosed,
	"crowd":                   testCrowd,
	"removal closes":          testRemovalCloses,
	"kick against renewal":    testKickAgainstRenewal,
	"transcoding limit":       testTranscodingLimit,
	"ends at once":            testEndsAtOnce,
	"gone meanwhile":          testGoneMeanwhile,
}

func TestSQLite(t *testing.T) {
	for name, test := range suite {
		t.Run(name, func(t *testing.T) { whole(t, test, open(t, filepath.Join(t.TempDir(), "a store?.db"))) })
	}
}

func TestPostgres(t *testing.T) {
	testtool.Slow(t)
	server := testpostgres.Start(t)
	migrated := migrated(t, server)
	for name, test := range suite {
		t.Run(name, func(t *testing.T) { whole(t, test, open(t, server.Copy(migrated))) })
	}
	t.Run("one leads", func(t *testing.T) { testLead(t, server) })
	t.Run("one watches", func(t *testing.T) { testWatch(t, open(t, server.Copy(migrated))) })
	t.Run("frozen", func(t *testing.T) { testFrozen(t, server.Database()) })
	t.Run("pools", func(t *testing.T) { testPools(t, server) })
	t.Run("encodings", func(t *testing.T) { testEncodings(t, server) })
	t.Run("circle", func(t *testing.T) { testCircle(t, open(t, server.Database())) })
	t.Run("not compiled", func(t *testing.T) { testCompiled(t, open(t, server.Database())) })
	t.Run("clock", func(t *testing.T) { testEarlier(t, open(t, server.Database())) })
	t.Run("restore after a start", func(t *testing.T) {
		testRestoreAfterAStart(t, func() *Store { return open(t, server.Copy(migrated)) })
	})
	t.Run("backup moves between databases", func(t *testing.T) {
		testBackup(t, open(t, filepath.Join(t.TempDir(), "db")), open(t, server.Database()))
		testBackup(t, open(t, server.Database()), open(t, filepath.Join(t.TempDir(), "db")))
	})
}

// migrated is a database to copy: making one anew takes most of the time of a test.
func migrated(t *testing.T, server *testpostgres.Server) string {
	t.Helper()
	at := server.Database()
	must(t, open(t, at).Close())
	return at
}

// whole runs a test, after which the counts that are kept have to be right.
func whole(t *testing.T, test func(*testing.T, *Store), s *Store) {
	t.Helper()
	test(t, s)
	counted(t, s)
}

// open makes a migrated store.
func open(t *testing.T, at string) *Store {
	t.Helper()
	s, err := Open(at)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	must(t, s.Migrate(t.Context()))
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func ptr[T any](v T) *T { return &v }

// addStream makes an account and one stream.
func addStream(t *testing.T, s *Store, seats *int64, turn *time.Duration) Stream {
	t.Helper()
	must(t, s.AddAccount(t.Context(), Account{Scope: "tn_a", SecretHash: "h", Created: noon}))
	v := Stream{ID: "st_a", Scope: "tn_a", Namespace: "demo/cam", Seats: seats, Turn: turn, Public: true, Created: noon}
	must(t, s.AddStream(t.Context(), v))
	return v
}

// viewer is a token of ten minutes.
func viewer(id, subject string, at time.Time) Token {
	return Token{ID: id, Scope: "tn_a", Stream: "st_a", Subject: subject, Issued: at, Expires: at.Add(10 * time.Minute)}
}

// closedIDs are the token ids that relays refuse.
func closedIDs(t *testing.T, s *Store) (ids []string) {
	t.Helper()
	v, err := s.Shared(context.Background())
	must(t, err)
	for _, c := range v.Closed {
		ids = append(ids, c.ID)
	}
	return ids
}
