// Package room shows an instructor the anonymous progress of the learners in a class.
//
// The instructor opens a [Room] on the local network, and learners join it with a join
// code. From then on, a learner's machine sends a [Record] after each test run, until the
// learner leaves or a [Day] has passed. Nothing else is sent: no code, no names and no
// information about the machine. A learner who has not joined sends nothing.
//
// # Guarantees
//
// A [Reporter] sends records in the background, so exercises never wait for a room or fail
// because of it. Each record carries the learner's full state, so the next record makes
// up for a lost one. A room that is restarted within a Day keeps its join code and its
// learners.
//
// The instructor's page is served only to the local machine. Other machines can only
// submit records, which must carry the join code and are limited in size, rate and number
// of learners. Every value in a record is checked against a fixed list, so learners
// cannot put their own text on the page.
//
// Traffic is not encrypted. Anyone who can observe the network can read the records and
// the join code.
//
// # Files
//
// A learner's membership is stored in .workshop/joined.json, and a room's state in
// .workshop/room.json. Both files include a format version.
//
// # Goroutines
//
// [Room.Serve] starts a goroutine for its server, and a Reporter starts one to send
// records. Each waits for its goroutine to exit.
package room
