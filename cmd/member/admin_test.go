package main

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"flag"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/credentials/insecure"
)

// An operator queries one member over mutual TLS, using that member's environment, and
// drains another member.
func TestAdmin_QueriesAndDrains(t *testing.T) {
	ca, at := newAuthority(t), free(t, 4)
	ca.issue("127.0.0.1", time.Hour)
	startMember(t, append(ca.flags(), "-name", "m1", "-address", at[0], "-bind", at[1])...)
	startMember(t, append(ca.flags(), "-name", "m2", "-address", at[2], "-bind", at[3], "-seeds", at[1])...)
	env := environment(map[string]string{
		"MEMBER_ADDRESS":  strings.Replace(at[0], "127.0.0.1", "0.0.0.0", 1),
		"MEMBER_TLS_CERT": ca.file("cert.pem"), "MEMBER_TLS_KEY": ca.file("key.pem"), "MEMBER_TLS_CA": ca.file("ca.pem"),
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ask := func(words ...string) (string, error) {
		var out bytes.Buffer
		err := runAdmin(ctx, words, env, &out)
		return out.String(), err
	}
	var all struct {
		Members []struct {
			Name  string
			Ready bool
		}
	}
	for ctx.Err() == nil && (len(all.Members) != 2 || !all.Members[0].Ready || !all.Members[1].Ready) {
		if text, err := ask("-json", "members"); err == nil {
			require.NoError(t, json.Unmarshal([]byte(text), &all), "%s", text)
		}
		<-time.After(50 * time.Millisecond)
	}
	text, err := ask("members")
	require.NoError(t, err)
	assert.Contains(t, text, "2 members in cluster")
	text, err = ask("where", "user/123")
	require.NoError(t, err)
	assert.Contains(t, text, "the next message will activate it")
	text, err = ask("drain", "m2", "-dry-run")
	require.NoError(t, err)
	assert.Contains(t, text, "Dry run: draining m2")
	text, err = ask("drain", "m2")
	require.NoError(t, err)
	assert.Contains(t, text, "m2 left after")
	text, err = ask("members", "-at", at[0])
	require.NoError(t, err)
	assert.Contains(t, text, "1 member in cluster")
	_, err = ask("members", "-at", at[3])
	require.ErrorContains(t, err, "check that a member is running there, and that its certificate")
}

func TestAdmin_InvalidArguments(t *testing.T) {
	rows := []struct {
		words string
		want  string
	}{
		{"members", "no address to connect to; add -at host:port"},
		{"-at 127.0.0.1:1 where", "where requires KIND/IDENTITY"},
		{"-at 127.0.0.1:1 weather", `unknown command "weather"; see member admin -help`},
		{"-at 127.0.0.1:1 members m1", `unexpected argument "m1" after members`},
		{"-at 127.0.0.1:1 members -dry-run", "-dry-run applies only to drain"},
		{"-at 127.0.0.1:1 -tls-ca /nowhere members", "add -tls-cert"},
		{"-at 127.0.0.1:1 retry", "retry requires the ID of a call"},
		{"-at 127.0.0.1:1 drop 7 -dry-run", "-dry-run applies only to drain"},
		{"-at 127.0.0.1:1 hot -limit -1", "invalid value"},
		{"-at", "needs an argument"},
	}
	for _, row := range rows {
		var out bytes.Buffer
		err := runAdmin(t.Context(), strings.Fields(row.words), environment(nil), &out)
		require.Error(t, err, row.words)
		assert.Contains(t, err.Error(), row.want, row.words)
	}
	var out bytes.Buffer
	require.ErrorIs(t, runAdmin(t.Context(), nil, environment(nil), &out), flag.ErrHelp)
	for _, want := range []string{"member admin where KIND/IDENTITY", "-json", "-at", "-tls-cert", "-dashboard-token"} {
		assert.Contains(t, out.String(), want)
	}
}

// A certificate from the cluster's CA that is valid only for client
// authentication can query a member, but cannot drain it.
func TestAdmin_DrainNeedsMemberCertificate(t *testing.T) {
	ca, at := newAuthority(t), free(t, 2)
	ca.issue("127.0.0.1", time.Hour)
	startMember(t, append(ca.flags(), "-name", "m1", "-address", at[0], "-bind", at[1])...)
	cert, key := ca.sign(&x509.Certificate{
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, time.Hour)
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	ca.write("caller.pem", "CERTIFICATE", cert.Raw)
	ca.write("caller.key", "PRIVATE KEY", raw)
	env := environment(map[string]string{
		"MEMBER_ADDRESS": at[0], "MEMBER_TLS_CERT": ca.file("caller.pem"), "MEMBER_TLS_KEY": ca.file("caller.key"), "MEMBER_TLS_CA": ca.file("ca.pem"),
	})
	run := func(args ...string) error { return runAdmin(t.Context(), args, env, io.Discard) }
	require.Eventually(t, func() bool { return probeMember(t.Context(), t, at[0], ca.flags()...) == nil }, time.Minute, 50*time.Millisecond)
	require.NoError(t, run("drain", "-dry-run", "m1"))
	for _, command := range []string{"drain m1", "retry 7", "drop 7", "hot", "parked", "reminders"} {
		require.ErrorContains(t, run(strings.Fields(command)...), "requires a member's certificate", command)
	}
	require.NoError(t, probeMember(t.Context(), t, at[0], ca.flags()...), "the member must still be ready")
}

func TestAdmin_EscapesControlCharacters(t *testing.T) {
	at := free(t, 2)
	startMember(t, "-address", at[0], "-bind", at[1])
	awaitServing(t.Context(), t, connect(t, at[0], insecure.NewCredentials()))
	for _, format := range []string{"-json=false", "-json"} {
		var out bytes.Buffer
		args := []string{"-at", at[0], format, "where", "user/\x1b[2J\u009b\r\nforged"}
		require.NoError(t, runAdmin(t.Context(), args, environment(nil), &out))
		assert.Contains(t, out.String(), `user/\u001b[2J\u009b`)
		assert.NotContains(t, out.String(), "\r")
		assert.NotContains(t, out.String(), "\nforged")
	}
}
