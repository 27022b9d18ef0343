// Package groupcommit lets one transaction serve many callers. The calls that arrive while a batch is in flight
// form the next batch.
//
// groupcommit.go has [Group], which is all that a store uses. Behind it, batcher.go queues the calls and runs the batches. It makes the
// batches smaller while the store is slow, so that they end before their callers give up.
//
// Two policies are optional, and only package postgres uses them:
//
//   - gather.go lets a small batch wait for more calls while the store is congested.
//   - isolate.go finds the keys whose calls are slow by themselves, and runs those apart from the others. It tells them from a slow
//     store with a hedged batch: an extra one, which starts when all the regular ones are stuck.
//
// A group runs one goroutine for each batch that may be in flight. They exit when the queue is empty, and [Group.Close] waits for them.
package groupcommit
