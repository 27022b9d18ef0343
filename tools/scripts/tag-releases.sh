#!/usr/bin/env bash
# Usage: tag-releases.sh LIST
#
# Creates the missing tags of the releases in LIST. It never moves a tag, because module proxies keep what it first named.
set -euo pipefail
status=0
while read -r version commit; do
	if ! git cat-file -e "$commit" 2>/dev/null; then
		echo "Cannot tag $version, because $commit is missing. If this is a shallow clone, run: git fetch --unshallow" >&2
		status=1
	elif ! tagged=$(git rev-parse -q --verify "refs/tags/$version^{commit}"); then
		git tag --no-sign "$version" "$commit"
		echo "Created $version. To publish it, run: git push origin $version"
	elif [ "$tagged" != "$commit" ]; then
		echo "The tag $version names $tagged instead of $commit. Unless it is published, run: git tag -d $version" >&2
		status=1
	fi
done < <(grep ^v "$1")
exit "$status"
