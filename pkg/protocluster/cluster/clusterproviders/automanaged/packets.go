package automanaged

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const (
	maxPacket   = 64 << 10
	queue       = 64               // packets queued per line
	lineTimeout = time.Second      // for dialing a line or writing one packet
	lineIdle    = 10 * time.Second // an idle line is closed after this long
)

// datagrams sends packets over UDP, using the same port as the TCP listener.
type datagrams struct {
	conn *net.UDPConn
	t    *transport
}

// listenUDP listens on address for both TCP connections and UDP packets.
func listenUDP(ctx context.Context, network remote.Network, address string, t *transport) (net.Listener, packets, error) {
	const attempts = 10 // a port that is free for TCP may be in use for UDP
	for i := 1; ; i++ {
		l, err := network.Listen(ctx, address)
		if err != nil {
			return nil, nil, err
		}
		at, err := addrPort(l.Addr())
		if err != nil {
			return nil, nil, errors.Join(err, l.Close())
		}
		conn, err := new(net.ListenConfig).ListenPacket(ctx, "udp", at.String())
		if err == nil {
			d := &datagrams{conn.(*net.UDPConn), t}
			_ = d.conn.SetReadBuffer(1 << 20) // a smaller buffer also works
			t.tasks.Go(d.receive)
			return l, d, nil
		}
		_ = l.Close()
		if want, _ := netip.ParseAddrPort(address); want.Port() != 0 || i == attempts {
			return nil, nil, err
		}
	}
}

// receive reads packets until the socket is closed.
func (d *datagrams) receive() {
	buffer := make([]byte, maxPacket)
	for {
		n, from, err := d.conn.ReadFromUDPAddrPort(buffer)
		switch {
		case err == nil:
			d.t.arrived(append([]byte(nil), buffer[:n]...), net.UDPAddrFromAddrPort(from))
		case d.t.open.Err() != nil:
			return
		default:
			background.Sleep(d.t.open, 50*time.Millisecond)
		}
	}
}

func (d *datagrams) send(packet []byte, to string) error {
	at, err := netip.ParseAddrPort(to)
	if err == nil {
		_, err = d.conn.WriteToUDPAddrPort(packet, at)
	}
	return err
}

func (d *datagrams) close() { _ = d.conn.Close() }

// lines sends packets over a Network that has only streams, using one connection per
// peer. A frame is a four-byte length followed by the packet. Its first byte is therefore
// 0, which distinguishes it from a memberlist stream.
type lines struct {
	t *transport

	mu   sync.Mutex
	open map[string]chan []byte // guarded by mu; nil after close
}

func (l *lines) send(packet []byte, to string) error {
	frame := binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(packet)), uint32(len(packet)))
	frame = append(frame, packet...)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open == nil {
		return errShutdown
	}
	line := l.open[to]
	if line == nil {
		line = make(chan []byte, queue)
		l.open[to] = line
		l.t.tasks.Go(func() { l.run(to, line) })
	}
	select {
	case line <- frame:
	default: // drop the packet, as UDP would
	}
	return nil
}

// run writes the frames from line until the connection fails or becomes idle. Any frames
// still queued are dropped.
func (l *lines) run(to string, line chan []byte) {
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.open, to)
	}()
	ctx, cancel := context.WithTimeout(l.t.open, lineTimeout)
	dialled, err := l.t.network.Dial(ctx, to)
	cancel()
	if err != nil {
		return
	}
	conn := l.t.track(dialled)
	if conn == nil {
		return
	}
	defer conn.Close()
	for {
		select {
		case frame := <-line:
			_ = conn.SetWriteDeadline(time.Now().Add(lineTimeout))
			if _, err := conn.Write(frame); err != nil {
				return
			}
		case <-time.After(lineIdle):
			return
		case <-l.t.open.Done():
			return
		}
	}
}

// receive reads frames from conn until it is closed.
func (l *lines) receive(conn net.Conn) {
	defer conn.Close()
	var header [4]byte
	for {
		_ = conn.SetReadDeadline(time.Now().Add(2 * lineIdle)) // a live sender closes an idle line sooner
		if _, err := io.ReadFull(conn, header[:]); err != nil {
			return
		}
		size := binary.BigEndian.Uint32(header[:])
		if size == 0 || size > maxPacket {
			return
		}
		packet := make([]byte, size)
		if _, err := io.ReadFull(conn, packet); err != nil {
			return
		}
		l.t.arrived(packet, conn.RemoteAddr())
	}
}

func (l *lines) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = nil
}
