#!/usr/bin/env bash
# new-files.sh PATHSPEC...: lists the matching files of the checkout that scripts/lint-exempt.txt does not name.
set -euo pipefail
cd "$(dirname "$0")/.."
git ls-files --cached --others --exclude-standard -- "$@" | while read -r file; do
	if [ -f "$file" ] && ! grep -qxF "$file" scripts/lint-exempt.txt; then echo "$file"; fi
done
