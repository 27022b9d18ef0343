// Package sim is a deterministic discrete-event simulator for processes, timers and
// messages. The same seed always produces the same run.
//
//	s := sim.New(r)
//	n1, n2 := s.Process("n1"), s.Process("n2")
//	n1.After(time.Second, func() { n1.Send(n2, func() { … }) }) // the function runs on n2
//	s.At(2*time.Second, n2.Pause)
//	s.Run(10 * time.Second)
//
// A message takes 1 to 20 milliseconds, depending only on the seed, its link and its
// position on that link. Messages on one link arrive in order. A message is lost if the
// link is cut when it is sent or when it arrives, or if the receiver has been killed.
// Events for a paused process are delivered in order after it resumes.
//
// [Sim.Run] must be called in a [testing/synctest] bubble, whose clock it advances.
// Everything runs on the caller's goroutine.
package sim
