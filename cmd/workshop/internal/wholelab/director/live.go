package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	// pollsPerTurn is the number of polls from one deposit to the next. The members take turns.
	pollsPerTurn = 3
	callGap      = pollsPerTurn * pollInterval
	// strikeDelay is the time from freezing a host to killing it. Meanwhile, the next calls reach its actor or its mailbox.
	strikeDelay = 2*callGap + pollInterval
)

// A liveCluster is the ending of the parts lab. Ada keeps depositing through its members, and the learner chooses the faults.
type liveCluster struct {
	*cluster

	state *wholelab.Live
	turn  int // the index of the member that had the last turn to call
	polls int

	target     string               // the host that is about to be killed or paused, or ""
	killAt     time.Time            // zero unless target is to be killed
	wantsBack  bool                 // the learner has asked to bring the members back, which waits until there is no target
	reconnects map[string]time.Time // when each member that has been woken may send heartbeats again
}

// playLive runs the live cluster until ctx is done or a member ends by itself. It reports the board after every poll.
func playLive(ctx context.Context, consul string, members wholelab.Programs, actions <-chan wholelab.Action, output *json.Encoder) error {
	c, err := newCluster(ctx, consul, script{kinds: onlyWallets}.command(members, "live"), partsPlace)
	if err != nil {
		return err
	}
	defer c.close()

	l := &liveCluster{cluster: c, state: wholelab.NewLive(time.Now(), c.record.Addresses), reconnects: map[string]time.Time{}}
	for _, name := range wholelab.Members {
		if err := c.start(ctx, name); err != nil {
			return err
		}
	}

	polls := time.Tick(pollInterval)
	for err == nil {
		select {
		case <-ctx.Done():
			err = context.Cause(ctx)
		case action := <-actions:
			l.act(action)
		case <-polls:
			l.finishActions()
			if err = l.update(); err == nil {
				l.request()
				err = output.Encode(l.state.Board)
			}
		}

		if err == nil && l.wantsBack && l.target == "" {
			l.wantsBack = false
			err = l.bringBack(ctx)
		}
	}
	return err
}

// update passes the new events to the board.
func (l *liveCluster) update() error {
	if l.poll() != nil {
		return errors.New(cmp.Or(l.record.Crash, l.record.Trouble))
	}
	for _, e := range l.takeEvents() {
		l.state.Note(e)
		if e.Kind == wholewire.Paused || e.Kind == wholewire.Killed {
			l.target = ""
		}
	}
	return nil
}

// request makes a deposit in the first poll of a turn, and reads the stored balance in the last, when that deposit has usually ended.
func (l *liveCluster) request() {
	l.polls++
	switch l.polls % pollsPerTurn {
	case 0:
		if caller := l.nextCaller(); caller != "" {
			if deposit, ok := l.state.Deposit(caller); ok {
				l.live[caller].Send(deposit)
			}
		}
	case pollsPerTurn - 1:
		if reader := l.state.Rows[l.turn].Name; l.mayCall(reader) {
			l.live[reader].Send(l.state.Reload())
		}
	}
}

// nextCaller passes the turn to the next member that may call, and returns its name, or "".
func (l *liveCluster) nextCaller() string {
	for range l.state.Rows {
		l.turn = (l.turn + 1) % len(l.state.Rows)
		if name := l.state.Rows[l.turn].Name; l.mayCall(name) {
			return name
		}
	}
	return ""
}

// mayCall reports whether a member is up and not the target, whose call would die with it before the learner saw the outcome.
func (l *liveCluster) mayCall(name string) bool {
	state := l.state.Row(name).State
	return l.live[name] != nil && name != l.target && (state == wholelab.Running || state == wholelab.Awake)
}

// act begins an action.
func (l *liveCluster) act(action wholelab.Action) {
	host := l.state.Host
	switch {
	case action == wholelab.BringBack:
		l.wantsBack = true
	case l.target != "": // the previous action is under way
	case host == "":
		l.state.Tell(time.Now(), "%s has no host to %s at the moment.", wholewire.Wallet, action)
	case action == wholelab.KillHost:
		l.target, l.killAt = host, time.Now().Add(strikeDelay)
		l.live[host].Send(wholewire.Command{Verb: wholewire.Freeze})
	case action == wholelab.PauseHost:
		l.target = host
		l.live[host].Send(wholewire.Command{Verb: wholewire.Pause, Point: wholewire.AtAnswer})
	}
}

// bringBack restarts or wakes every member that is down. The board may not show yet that one is already on its way back.
func (l *liveCluster) bringBack(ctx context.Context) error {
	allAreUp := true
	for _, row := range l.state.Rows {
		_, isWaking := l.reconnects[row.Name]
		switch {
		case l.live[row.Name] == nil:
			l.receive(wholewire.Event{Kind: wholewire.Launched, Member: row.Name, At: time.Now()})
			if err := l.start(ctx, row.Name); err != nil {
				return err
			}
		case row.State == wholelab.Paused && !isWaking:
			l.reconnects[row.Name] = time.Now().Add(wholelab.LateHeartbeat)
			l.live[row.Name].Send(wholewire.Command{Verb: wholewire.Resume})
		}
		allAreUp = allAreUp && row.State != wholelab.Killed && row.State != wholelab.Paused
	}

	if allAreUp {
		l.state.Tell(time.Now(), "No member is killed or paused, so there is none to bring back.")
	}
	return nil
}

// finishActions takes the steps that have become due.
func (l *liveCluster) finishActions() {
	now := time.Now()
	if !l.killAt.IsZero() && now.After(l.killAt) {
		l.killAt = time.Time{}
		l.receive(wholewire.Event{Kind: wholewire.Killed, Member: l.target, At: now})
		l.kill(l.target)
	}

	for name, due := range l.reconnects {
		if now.After(due) && l.state.Row(name).State == wholelab.Awake {
			delete(l.reconnects, name)
			l.live[name].Send(wholewire.Command{Verb: wholewire.Reconnect})
		}
	}
}
