// Package adversary is the exercise Adversary: finding the faults that break four failover designs.
package adversary

// Break1 returns faults that break design 1 but not design 2. In design 1, n1 serves until it
// is told to stop.
func Break1() []Fault {
	return []Fault{
		Partition(N1, Registry).During(0, 100),
	}
}

// Break2 returns faults that break design 2 but not design 3. In design 2, n1 also stops when
// it has sent three heartbeats since the last ok.
func Break2() []Fault {
	return []Fault{
		Partition(N1, Registry).During(0, 100),
		Pause(N1).During(0, 10),
	}
}

// Break3 returns faults that break design 3 but not design 4. In design 3, n1 serves for three
// seconds after it handles an ok.
func Break3() []Fault {
	return []Fault{
		Delay(Registry, N1, 10).During(0, 100),
		Partition(N1, Registry).During(2, 100),
	}
}

// Break4 returns faults that break design 4, which is like design 3 but ignores an ok unless it
// answers the latest heartbeat.
func Break4() []Fault {
	return []Fault{
		Pause(N1).During(1.1, 10),
		Partition(N1, Registry).During(2, 100),
	}
}
