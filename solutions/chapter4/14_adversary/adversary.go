// Package adversary is the exercise Adversary: finding the faults that break four failover designs.
package adversary

// Break1 returns faults that break design 1 but not design 2. In design 1, n1 serves until it
// is told to stop.
func Break1() []Fault {
	// The fault that silences n1 also keeps it from receiving stop.
	return []Fault{
		Partition(N1, Registry).During(1.5, 9.5),
	}
}

// Break2 returns faults that break design 2 but not design 3. In design 2, n1 also stops when
// it has sent three heartbeats since the last ok.
func Break2() []Fault {
	// A paused member sends no heartbeats, so its count stands still. The partition loses stop.
	return []Fault{
		Pause(N1).During(1.5, 7.5),
		Partition(N1, Registry).During(5.5, 9.5),
	}
}

// Break3 returns faults that break design 3 but not design 4. In design 3, n1 serves for three
// seconds after it handles an ok.
func Break3() []Fault {
	// The ok that is sent at 1.1s arrives at 6.7s, after the registry has given up on n1.
	return []Fault{
		Delay(Registry, N1, 5.5).During(0.5, 1.5),
		Partition(N1, Registry).During(1.5, 8.5),
	}
}

// Break4 returns faults that break design 4, which is like design 3 but ignores an ok unless it
// answers the latest heartbeat.
func Break4() []Fault {
	// n1 is paused between a heartbeat and its ok. When it resumes, that heartbeat is still its latest.
	return []Fault{
		Pause(N1).During(1.05, 7.5),
		Partition(N1, Registry).During(5.5, 9.5),
	}
}
