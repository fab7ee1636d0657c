#!/bin/sh
# Captures the state of a Restate cluster for restate-lint. Review this script before you run it. It
# requires only restatectl:
#
#     sh capture.sh > capture.tar
#     kubectl exec -i POD -- sh < capture.sh > capture.tar
#
# The script is read-only. It writes only to a temporary directory, which it removes. A failed
# command is recorded in the manifest, and the capture continues.

# The nodes to query, such as http://10.0.0.1:5122/,http://10.0.0.2:5122/. If empty, restatectl uses
# RESTATECTL_ADDRESS or http://localhost:5122/. One running node is enough.
address=''

# Local files to include. The flags of `restate-lint capture` generate these lines:
#     server_config /etc/restate/restate.toml    a server configuration, without secrets and comments
#     data_dir /restate-data                     the cluster marker and a file listing
#     snapshots s3://BUCKET/PREFIX               partition snapshot names and metadata (or a directory)
#     server_log /var/log/restate.log            the last 2 MB of a log
files() {
	:
}

capture() {
	find_nodes "$RESTATECTL_ADDRESS"
	if [ ! -s "$work/nodes" ]; then # only admin nodes serve SQL; look them up in the nodes configuration
		find_nodes "$(restatectl $short_timeouts metadata get --key nodes_config 2>/dev/null </dev/null | sed -n 's/^ *"address": "\([^"]*\)",*$/\1/p' | head -n 16 | tr '\n' ,)"
	fi
	case $RESTATECTL_ADDRESS in
	https:* | http://localhost:5122/) # restatectl 1.7 has no TLS support; try the server's Unix socket
		for socket in "${RESTATE_BASE_DIR:-/restate-data}"/*/fabric.sock; do
			if [ ! -s "$work/nodes" ] && [ -S "$socket" ]; then
				RESTATECTL_ADDRESS=unix:$socket
				find_nodes "$RESTATECTL_ADDRESS"
			fi
		done
		;;
	esac
	query_all_nodes
	if has_undetected_failure; then
		sleep 3
		rm -f "$work/requests" "$work/stores" "$work"/capture/restatectl/seen-by-*.json
		query_all_nodes
	fi
	choose_node
	if [ ! -s "$work/nodes" ]; then # a server that has not joined a cluster still reports its state
		record restatectl/nodes.txt sh -c 'restatectl "$@" nodes list --extra | grep .' - $short_timeouts
	fi

	# The SQL tables are available even if the metadata store is down.
	for name in partitions partition_state partition_replica_set logs loglet_workers; do
		record_table "$name" &
	done
	record_running_settings &
	record restatectl/status.txt restatectl $short_timeouts status &
	record restatectl/metadata-servers.txt restatectl $short_timeouts metadata-server list-servers &
	record_metadata bifrost_config &
	record_metadata schema_registry &
	record_metadata partition_table
	record_epochs
	wait

	# Fetch the nodes last. Restate registers a node before any other document references it, so an
	# unknown node is then a fault of the cluster, not a race in the capture. Also, a crash-looping
	# node has had time to restart since query_all_nodes.
	record_metadata nodes_config &
	record_table nodes
	wait

	# Read the versions again. The documents may have changed while the tables were queried, but a
	# store that is still behind the nodes now was restored from a backup or replaced.
	for key in nodes_config bifrost_config partition_table schema_registry; do
		record_final_version "$key" &
	done
	wait
	files
}

# find_nodes ADDRESS,... selects the first node that responds, and writes the ids and addresses of
# all nodes that it knows to $work/nodes.
find_nodes() {
	response=$(printf '%s\n' "$1" | tr , '\n' | {
		while read -r RESTATECTL_ADDRESS; do
			rows=$(restatectl $short_timeouts sql --json 'SELECT plain_node_id, address FROM nodes' </dev/null) && printf '%s %s\n' "$RESTATECTL_ADDRESS" "$rows" &
		done
	} 2>/dev/null | head -n 1)
	if [ -n "$response" ]; then RESTATECTL_ADDRESS=${response%% *}; fi
	# Addresses are untrusted input. Drop any that is not a plain HTTP(S) URL.
	printf '%s\n' "${response#* }" | tr '{' '\n' |
		sed -n 's/^"plain_node_id":"\(N[0-9]\{1,9\}\)".*"address":"\(https\{0,1\}:[]A-Za-z0-9.:/_%[-]*\)".*/\1 \2/p' | sort | head -n 100 >"$work/nodes"
}

# query_all_nodes asks every node, 16 at a time, for the liveness of its peers, for one setting of
# every peer, and for a small metadata document. The last two reveal broken links: a node gets no
# setting from a peer that it cannot reach, and times out if it cannot reach the metadata store.
query_all_nodes() (
	queried=0
	while read -r via_node address; do
		RESTATECTL_ADDRESS=$address
		record "restatectl/seen-by-$via_node.json" restatectl $short_timeouts sql --json "SELECT '$via_node' AS seen_by, plain_node_id, gen_node_id, state FROM nodes" &
		record "witness-$via_node" restatectl $short_timeouts sql --json "SELECT '$via_node' AS reached_by, count(*) FROM config WHERE key = 'cluster-name'" &
		{
			unset RESTATECTL_ADDRESS # conflicts with --single-address
			record "witness-$via_node-store" restatectl $short_timeouts $single_address_flag "$address" metadata get --key nodes_config && echo "$address" >>"$work/stores"
		} &
		queried=$((queried + 1))
		if [ $((queried % 16)) = 0 ]; then wait; fi
	done <"$work/nodes"
	wait
)

# has_undetected_failure succeeds if a node refused the connection while a peer still considers it
# alive. Failure detection takes about two seconds.
has_undetected_failure() {
	sed -n 's/.*"through": "\(N[0-9]*\)".*Connection refused.*/"plain_node_id":"\1"[^}]*"alive"/p' "$work/requests" >"$work/refused" 2>/dev/null
	[ -s "$work/refused" ] && grep -qs -f "$work/refused" "$work"/capture/restatectl/seen-by-*.json
}

# choose_node selects the node that considers the most peers alive for the remaining queries, and
# the first node that reached the metadata store for metadata requests.
choose_node() {
	max_alive=0
	case $RESTATECTL_ADDRESS in
	unix:*) echo "$RESTATECTL_ADDRESS" >>"$work/stores" ;;
	esac
	if [ ! -s "$work/nodes" ] && record witness-store restatectl $short_timeouts metadata get --key nodes_config; then
		echo "$RESTATECTL_ADDRESS" >"$work/stores"
		single_address_flag=--address
	fi
	while read -r id address; do
		alive=$(cat "$work/capture/restatectl/seen-by-$id.json" 2>/dev/null | tr '{' '\n' | grep -c '"alive"')
		if [ "$alive" -gt "$max_alive" ]; then max_alive=$alive node=$id RESTATECTL_ADDRESS=$address; fi
	done <"$work/nodes"
	# Behind a forwarded port no advertised address is reachable, so read through the given address.
	if [ -s "$work/nodes" ] && [ "$max_alive" = 0 ] && [ ! -s "$work/stores" ]; then
		(
			forwarded=$RESTATECTL_ADDRESS
			unset RESTATECTL_ADDRESS
			record witness-store restatectl $short_timeouts $single_address_flag "$forwarded" metadata get --key nodes_config && echo "$forwarded" >"$work/stores"
		)
	fi
	store=$(head -n 1 "$work/stores" 2>/dev/null) timeout_seconds=30
	rm -f "$work"/capture/witness-* # only their manifest entries are needed
}

# record FILE COMMAND... saves the output of COMMAND as FILE in the capture, and adds its start
# time, duration, exit code and error output to the manifest. A query can succeed and still lack the
# rows of some nodes.
record() {
	file=$work/capture/$1 at=$(now) started=$(date +%s) code=0 empty=''
	shift
	mkdir -p "${file%/*}"
	timeout "$timeout_seconds" "$@" </dev/null >"$file" 2>"$file.error" || code=$?
	error=$(grep -v 'Query took' "$file.error")
	case $code in
	124 | 143) error="no answer within $timeout_seconds seconds" ;;
	esac
	rm -f "$file.error"
	if [ "$code" != 0 ]; then rm -f "$file"; elif [ ! -s "$file" ]; then empty=yes; fi
	printf '  {"command": %s, "at": "%s", "seconds": %d, "exit": %d%s%s%s},\n' "$(json_string "${manifest_command:-$*}")" "$at" $(($(date +%s) - started)) "$code" \
		"${via_node:+, \"through\": \"$via_node\"}" "${empty:+, \"empty\": true}" "${error:+, \"error\": $(json_string "$error")}" >>"$work/requests"
	return "$code"
}

record_metadata() (
	unset RESTATECTL_ADDRESS
	if [ -n "$store" ]; then record "metadata/$1.json" restatectl $single_address_flag "$store" metadata get --key "$1"; fi
)

# record_final_version KEY adds the current version of a document to the manifest. It adds null if
# the document cannot be read.
record_final_version() (
	unset RESTATECTL_ADDRESS
	if [ -z "$store" ]; then exit; fi
	version=$(timeout 10 restatectl $single_address_flag "$store" metadata get --key "$1" </dev/null 2>/dev/null |
		sed -n "s/^  \"version\": \([0-9]\{1,10\}\),\{0,1\}\$/\1/p")
	printf '"%s": %s\n' "$1" "${version:-null}" >>"$work/versions"
)

# record_epochs fetches the epoch metadata of all partitions, 16 at a time: there may be thousands.
record_epochs() {
	partitions=$(sed -n 's/^ *"num_partitions": *\([0-9]*\).*/\1/p' "$work/capture/metadata/partition_table.json" 2>/dev/null)
	partition=0
	while [ "$partition" -lt "${partitions:-0}" ]; do
		if [ $((partition % 16)) = 15 ]; then
			record_metadata "pp_epoch_$partition" || break # the metadata store stopped responding
			wait
		else
			record_metadata "pp_epoch_$partition" &
		fi
		partition=$((partition + 1))
	done
	wait
}

record_table() { record "restatectl/sql-$1.json" restatectl sql --json "SELECT * FROM $1"; }

# set_safe_path PATH sets safe_path to a form of PATH that no command can mistake for an option.
set_safe_path() {
	case $1 in
	/*) safe_path=$1 ;;
	*) safe_path=./$1 ;;
	esac
}

# Only the settings listed here keep their values, and URLs lose their credentials and query
# strings. All other values except true and false become <REDACTED>. `restate-lint capture` fills in
# the list.
settings=''
# Keys in these TOML tables are chosen by the user, so the list above does not apply to them.
user_keyed_tables='headers|kafka-clusters|datafusion-options'

# record_running_settings fetches the effective settings of all nodes. The query redacts secrets, so
# they never leave the server.
record_running_settings() (
	manifest_command='restatectl sql --json SELECT * FROM config (without secrets)'
	record restatectl/sql-config.json restatectl sql --json "SELECT plain_node_id, gen_node_id, key, CASE
		WHEN value IS NULL OR value IN ('null', 'true', 'false', '[]') THEN value
		WHEN key ~ '(^|[.])($(printf %s "$settings" | tr ' \n' '||'))\$' AND key !~ '$user_keyed_tables'
			THEN regexp_replace(value, '((^|\")([a-z0-9]+://)?)[^\"]*@|[?][^\"]*', '\\1', 'g')
		ELSE '<REDACTED>' END AS value FROM config"
)

# print_toml_redactor prints an awk program that copies a TOML file without secrets and comments.
# The program fails on input that is not TOML.
print_toml_redactor() {
	cat <<-'AWK'
		function consume(found) { if (found) { token = substr(rest, 1, RLENGTH); rest = substr(rest, RLENGTH + 1) } return found }
		function expect(found) { if (!consume(found)) { print "invalid TOML" >"/dev/stderr"; exit 1 } return token }
		function skip_blanks() { while (consume(match(rest, /^([ \t\r\n]+|#[^\n]*)/))); }
		function key(    name) {
			do name = name expect(match(rest, /^[ \t]*([A-Za-z0-9_-]+|"[^"\\\n]*"|'[^'\n]*')[ \t]*[.]?/)); while (name ~ /[.]$/)
			return name
		}
		function pair(table,    name) { name = key(); expect(match(rest, /^=[ \t]*/)); return name token value(table "." name) }
		function value(name,    out, list) {
			if (!consume(match(rest, /^[[{]/))) return scalar(name)
			out = token; list = token == "["
			for (skip_blanks(); !consume(match(rest, /^[]}]/)); skip_blanks()) {
				out = out (list ? value(name) : pair(name)); skip_blanks()
				out = out (rest ~ /^[]}]/ ? "" : expect(match(rest, /^,/)) " ")
			}
			return out token
		}
		function scalar(name,    text, last_key) {
			if (rest ~ /^"""/) expect(match(rest, /^"""("?"?([^"\\]|\\.|\\\n))*""""?"?/))
			else if (rest ~ /^'''/) expect(match(rest, /^'''('?'?[^'])*''''?'?/))
			else expect(match(rest, /^("([^"\\\n]|\\.)*"|'[^'\n]*'|[A-Za-z0-9.:+_-]+)/))
			text = token; last_key = name; gsub(/.*[.]|["' \t]/, "", last_key)
			if (text ~ /^(true|false)$/) return text
			sub(/:\/\/.*@/, "://", text)
			if (!(last_key in allowed) || name ~ ENVIRON["user_keyed_tables"] || text ~ /[@\\\n]/) return "\"<REDACTED>\""
			sub(/[?].*/, substr(text, 1, 1), text)
			return text
		}
		{ rest = rest $0 "\n" }
		END {
			for (n = split(ENVIRON["settings"], names); n > 0; n--) allowed[names[n]] = 1
			if (index(rest, "\357\273\277") == 1) rest = substr(rest, 4)
			for (skip_blanks(); rest != ""; skip_blanks()) {
				if (consume(match(rest, /^[[][[]?/))) { table = token; table = table key(); print table expect(match(rest, /^[]][]]?/)) }
				else print pair(table)
				expect(match(rest, /^[ \t\r]*(#[^\n]*)?\n/))
			}
		}
	AWK
}

# server_config FILE saves a redacted server configuration, and the names of the RESTATE_ variables
# that override it, from this shell and from process 1 of the container.
server_config() {
	print_toml_redactor >"$work/without_secrets.awk"
	set_safe_path "$1"
	record "config/$(to_file_name "$1")" awk -f "$work/without_secrets.awk" "$safe_path"
	record "config/$(to_file_name "$1").variables" sh -c '{ env; tr "\0" "\n" </proc/1/environ; } 2>/dev/null | sed -n "s/^\(RESTATE_[A-Z0-9_]*\)=.*/\1/p"'
}

data_dir() {
	set_safe_path "$1"
	for marker in "$safe_path"/.cluster-marker "$safe_path"/*/.cluster-marker; do
		if [ -f "$marker" ]; then
			record "config/$(to_file_name "${marker%/*}")/.cluster-marker" cat "$marker"
			record "config/$(to_file_name "${marker%/*}")/data-directory.txt" ls -la "${marker%/*}"
		fi
	done
}

# snapshots LOCATION lists a snapshot repository, then copies its metadata files. In this order, a
# snapshot that is created in between is not reported as missing.
snapshots() {
	destination=snapshots/$(to_file_name "$1")
	case $1 in
	s3://*)
		record "$destination.txt" aws s3 ls --recursive "${1%/}/"
		for name in latest.json metadata.json; do
			(cd "$work" && record copied aws s3 cp --recursive --only-show-errors --exclude '*' --include "*$name" "${1%/}/" bucket)
		done
		rm -f "$work/capture/copied"
		copy_snapshot_metadata "$work/bucket"
		rm -rf "$work/bucket"
		;;
	*)
		set_safe_path "${1#file://}"
		record "$destination.txt" find "${safe_path%/}/" -type f -exec ls -ln {} +
		copy_snapshot_metadata "$safe_path"
		;;
	esac
}

# copy_snapshot_metadata DIR copies the JSON metadata of partition snapshots, without the fields
# that hold user keys. It skips symlinks, named pipes, and names with control characters, which
# could be mistaken for other paths.
copy_snapshot_metadata() (
	cd "$1" 2>/dev/null || exit
	find . -name '*[[:cntrl:]]*' -prune -o -type f \( -name latest.json -o -path '*/lsn_*/metadata.json' \) -print 2>/dev/null | while read -r file; do
		copy=$work/capture/$destination/$file
		mkdir -p "${copy%/*}"
		grep -v '_key"' "$file" >"$copy" 2>/dev/null || rm -f "$copy"
	done
)

server_log() {
	set_safe_path "$1"
	record "logs/$(to_file_name "$1")" tail -c 2000000 "$safe_path"
}

now() { date -u +%Y-%m-%dT%H:%M:%SZ; }

# json_string TEXT prints TEXT as a JSON string, replacing non-printable characters with spaces.
json_string() { printf '%s\n' "$1" | tr -cs ' -~' ' ' | sed 's/ *$//; s/[\\"]/\\&/g; s/.*/"&"/'; }

# to_file_name PATH prints PATH as a single safe file name.
to_file_name() { printf '%s\n' "$1" | sed 's/[^A-Za-z0-9.-]/_/g; s/^[^A-Za-z0-9]*//'; }

main() {
	if [ -t 1 ]; then
		echo 'The capture is a tar archive. Redirect it to a file: … | sh > capture.tar' >&2
		exit 2
	fi
	if ! command -v restatectl >/dev/null; then
		echo 'restatectl was not found. Run this script where restatectl is installed, such as on a node of the cluster.' >&2
		exit 1
	fi
	work=$(mktemp -d) || exit
	trap 'rm -rf "$work"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	mkdir "$work/capture"

	export LC_ALL=C NO_COLOR=1 settings user_keyed_tables
	export RESTATECTL_ADDRESS="${address:-${RESTATECTL_ADDRESS:-http://localhost:5122/}}"
	short_timeouts='--connect-timeout 1000 --request-timeout 3000' single_address_flag=--single-address timeout_seconds=10 via_node='' manifest_command='' node='' captured_at=$(now)
	if ! restatectl $short_timeouts --version >/dev/null 2>&1; then short_timeouts='' timeout_seconds=5; fi
	if ! restatectl $single_address_flag http://localhost --version >/dev/null 2>&1; then single_address_flag=--address; fi
	if ! timeout 1 true 2>/dev/null; then timeout() { shift && "$@"; }; fi
	capture

	cat >"$work/capture/capture.json" <<-END
		{
		 "captured_at": "$captured_at",
		 "restatectl_version": $(json_string "$(restatectl --version 2>/dev/null </dev/null)"),
		 "restate_version": $(json_string "$(restate-server --version 2>/dev/null </dev/null)"),
		 "address": $(json_string "$RESTATECTL_ADDRESS"),
		 "node": "$node",
		 "final_versions": {$(sort "$work/versions" 2>/dev/null | tr '\n' , | sed 's/,$//; s/,/, /g')},
		 "asked": [
		$(sort "$work/requests" | sed '$s/,$//')
		 ]
		}
	END
	tar -cf - -C "$work" capture
	if ! grep -q '"exit": 0' "$work/requests"; then
		echo "No node responded at $RESTATECTL_ADDRESS. Run this script on a node, or use: restate-lint capture --address http://HOST:5122/
To see why the requests failed, run restate-lint check on this capture." >&2
		exit 1
	fi
}

main
