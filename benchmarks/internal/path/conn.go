package path

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
)

// A conn is a minimal HTTP/1.1 client, like wrk. The callers share the processors with the server, so net/http's client
// would take much of the time and hide the differences between the servers.
type conn struct {
	socket net.Conn
	reader *bufio.Reader
	buffer []byte // the last request, and then its reply
}

// A request is a call of a method, such as "shop.Cart/Add". An empty token or key is not sent.
type request struct {
	method, identity, token string
	key, body               []byte
}

func dial(ctx context.Context, address string) (*conn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &conn{socket: socket, reader: bufio.NewReader(socket)}, nil
}

func (c *conn) close() { _ = c.socket.Close() } // every request has had its reply, or has failed

// post sends r and returns the body of the reply, which is valid until the next call. Any status but 200 is an error.
func (c *conn) post(r request) ([]byte, error) {
	b := append(append(c.buffer[:0], "POST /"...), r.method...)
	b = append(append(b, " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nGrain-Identity: "...), r.identity...)
	if r.token != "" {
		b = append(append(b, "\r\nAuthorization: Bearer "...), r.token...)
	}
	if len(r.key) > 0 {
		b = append(append(b, "\r\nIdempotency-Key: "...), r.key...)
	}
	b = strconv.AppendInt(append(b, "\r\nContent-Length: "...), int64(len(r.body)), 10)
	c.buffer = append(append(b, "\r\n\r\n"...), r.body...)
	_, err := c.socket.Write(c.buffer)
	if err == nil {
		err = c.readReply()
	}
	if err != nil {
		return nil, fmt.Errorf("path: %s of %s: %w", r.method, r.identity, err)
	}
	return c.buffer, nil
}

// readReply reads a response, and leaves its body in the buffer.
func (c *conn) readReply() error {
	status, length := 0, -1
	for {
		line, err := c.reader.ReadSlice('\n')
		if err != nil {
			return err
		}
		if len(line) == len("\r\n") {
			break
		}
		if rest, ok := bytes.CutPrefix(line, []byte("HTTP/1.1 ")); ok {
			status = int(leadingNumber(rest))
		} else if rest, ok := bytes.CutPrefix(line, []byte("Content-Length: ")); ok {
			length = int(leadingNumber(rest))
		}
	}
	if length < 0 {
		return errors.New("the reply has no Content-Length")
	}
	c.buffer = slices.Grow(c.buffer[:0], length)[:length]
	if _, err := io.ReadFull(c.reader, c.buffer); err != nil {
		return err
	}
	if status != 200 {
		return fmt.Errorf("status %d: %s", status, bytes.TrimSpace(c.buffer))
	}
	return nil
}

// field returns the integer that follows a name in JSON. Protobuf's JSON quotes such a number, and omits it if it is zero.
func field(json []byte, name string) int64 {
	_, value, _ := bytes.Cut(json, []byte(name))
	value = bytes.TrimLeft(value, `": `)
	if digits, negative := bytes.CutPrefix(value, []byte("-")); negative {
		return -leadingNumber(digits)
	}
	return leadingNumber(value)
}

func leadingNumber(text []byte) (n int64) {
	for i := 0; i < len(text) && '0' <= text[i] && text[i] <= '9'; i++ {
		n = 10*n + int64(text[i]-'0')
	}
	return n
}
