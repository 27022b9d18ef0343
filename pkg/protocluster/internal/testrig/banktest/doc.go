// Package banktest has the typed grains that the tests of packages grain, outbox and stored share. Their services are in
// proto/bankpb.
//
//   - account.go has an account that posts its transfers, and commands.go runs a test's own code in one.
//   - jobs.go has orders that record each attempt at a posted call, for tests of limits, pauses and schedules.
//   - slowshop.go has orders that count what becomes of slow calls, for tests of moves and lapsed leases.
package banktest
