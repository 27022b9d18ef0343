#!/bin/sh
# Builds a Windows Go toolchain that runs under Wine, from the source of the installed toolchain.
#
#   wine-go.sh DIR
#   DIR/win go version    # runs a Windows command in the current directory
#
# The toolchain downloads nothing. It reads modules from this machine's module cache.
set -eu
if ! command -v wine >/dev/null || ! command -v x86_64-w64-mingw32-ld >/dev/null; then
	echo 'Wine or the MinGW linker is missing. Install the packages wine, wine64 and binutils-mingw-w64-x86-64.' >&2
	exit 1
fi
mkdir -p "$1"
dir=$(cd "$1" && pwd)
goroot=$(${GO:-go} env GOROOT)
modcache=$(${GO:-go} env GOMODCACHE)

windows_path() { printf 'Z:%s' "$1" | tr / '\\'; }
cat >"$dir/win" <<END
#!/bin/sh
unset GOFLAGS GOCACHE GOPATH GOOS GOARCH CGO_ENABLED TMPDIR
export WINEPREFIX='$dir/prefix' WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml=' LC_ALL=C.UTF-8
export GOROOT='$(windows_path "$dir/go")' WINEPATH='$(windows_path "$dir/go/bin")'
export GOMODCACHE='$(windows_path "$modcache")' GOPROXY=off GOTOOLCHAIN=local
exec wine "\$@"
END
chmod +x "$dir/win"

# The file named built is written last, and holds the toolchain's version.
if cmp -s "$goroot/VERSION" "$dir/built"; then
	exit
fi

"$dir/win" wineboot --init >"$dir/wineboot.log" 2>&1
"$dir/win" winecfg -v win10 >>"$dir/wineboot.log" 2>&1

# Wine 8.0 has no ProcessPrng. RtlGenRandom takes the same arguments, so forward to it.
dll=$dir/prefix/drive_c/windows/system32/bcryptprimitives.dll
if [ ! -e "$dll" ]; then
	printf 'LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >"$dir/prng.def"
	x86_64-w64-mingw32-as -o "$dir/prng.o" /dev/null
	x86_64-w64-mingw32-ld --shared -e 0 -o "$dll" "$dir/prng.o" "$dir/prng.def"
fi

rm -rf "$dir/go"
mkdir -p "$dir/go/bin" "$dir/go/pkg/tool/windows_amd64"
cp -RL "$goroot/VERSION" "$goroot/go.env" "$goroot/src" "$goroot/lib" "$dir/go/"
cp -RL "$goroot/pkg/include" "$dir/go/pkg/"
chmod -R u+w "$dir/go"

# Wine 8.0 lacks two calls that Windows has, so the copy of the standard library avoids them.
# Without the first edit os.RemoveAll fails, and without the second no UDP socket opens.
delete=src/internal/syscall/windows/at_windows.go
socket=src/net/fd_windows.go
sed -i 's/^var TestDeleteatFallback bool$/var TestDeleteatFallback = true/' "$dir/go/$delete"
sed -i 's/windows\.SIO_UDP_NETRESET/syscall.SIO_UDP_CONNRESET/' "$dir/go/$socket"
printf '{"Replace": {"%s": "%s", "%s": "%s"}}\n' \
	"$goroot/$delete" "$dir/go/$delete" "$goroot/$socket" "$dir/go/$socket" >"$dir/overlay.json"

build() {
	GOOS=windows GOARCH=amd64 CGO_ENABLED=0 "$goroot/bin/go" build -C "$goroot/src" -pgo=off -overlay="$dir/overlay.json" "$@"
}
build -o "$dir/go/bin/" cmd/go
build -o "$dir/go/pkg/tool/windows_amd64/" cmd/asm cmd/compile cmd/link cmd/vet
cat "$goroot/VERSION" >"$dir/built"
