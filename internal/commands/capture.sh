#!/bin/sh
# Captures the state of a Restate cluster, for restate-lint. Read it before you run it; it needs nothing but restatectl:
#
#     sh capture.sh > capture.tar
#     kubectl exec -i POD -- sh < capture.sh > capture.tar
#
# It changes nothing. Its only files are in a temporary directory, which it removes. What fails is noted, and the rest goes on.

# The nodes to ask, such as http://10.0.0.1:5122/,http://10.0.0.2:5122/. If empty, restatectl uses RESTATECTL_ADDRESS or
# http://localhost:5122/. One node is enough, if it runs.
address=''

# Files to add. The flags of `restate-lint capture` write these lines:
#     server_config /etc/restate/restate.toml    the configuration of a server, without secrets and comments
#     data_dir /restate-data                     the names of what a server keeps in its data directory
#     snapshots s3://BUCKET/PREFIX               the names of all partition snapshots, and what describes them; a directory works as well
#     server_log /var/log/restate.log            the last 2 MB of a log
files() {
	:
}

capture() {
	find_nodes "$RESTATECTL_ADDRESS"
	if [ ! -s "$work/nodes" ]; then # only nodes with the role admin answer queries. Any other one knows them.
		find_nodes "$(restatectl $quick metadata get --key nodes_config 2>/dev/null </dev/null | sed -n 's/^ *"address": "\([^"]*\)",*$/\1/p' | head -n 16 | tr '\n' ,)"
	fi
	case $RESTATECTL_ADDRESS in
	https:* | http://localhost:5122/) # restatectl 1.7 does not speak TLS. The socket in the data directory of a server needs none.
		for socket in "${RESTATE_BASE_DIR:-/restate-data}"/*/fabric.sock; do
			if [ ! -s "$work/nodes" ] && [ -S "$socket" ]; then
				RESTATECTL_ADDRESS=unix:$socket
				find_nodes "$RESTATECTL_ADDRESS"
			fi
		done
		;;
	esac
	witnesses
	if unnoticed; then
		sleep 3
		rm -f "$work/asked" "$work/stores" "$work"/capture/restatectl/seen-by-*.json
		witnesses
	fi
	choose_node
	if [ ! -s "$work/nodes" ]; then # a server that waits for its cluster says how far it came
		ask restatectl/nodes.txt sh -c 'restatectl "$@" nodes list --extra | grep .' - $quick
	fi

	# What the nodes know needs no metadata store.
	for name in partitions partition_state partition_replica_set logs loglet_workers; do
		table "$name" &
	done
	running_settings &
	ask restatectl/status.txt restatectl $quick status &
	ask restatectl/metadata-servers.txt restatectl $quick metadata-server list-servers &
	metadata bifrost_config &
	metadata schema_registry &
	metadata partition_table
	epochs
	wait

	# These go last. Restate registers a node before anything names it, so a name that is missing there is a fault of the cluster and not of
	# the capture. And a node that does not stay up has started again since the witnesses saw it.
	metadata nodes_config &
	table nodes
	wait
	files
}

# find_nodes ADDRESS,... takes the first node that answers, and writes down the ids and addresses of all nodes that it knows.
find_nodes() {
	answer=$(printf '%s\n' "$1" | tr , '\n' | {
		while read -r RESTATECTL_ADDRESS; do
			rows=$(restatectl $quick sql --json 'SELECT plain_node_id, address FROM nodes' </dev/null) && printf '%s %s\n' "$RESTATECTL_ADDRESS" "$rows" &
		done
	} 2>/dev/null | head -n 1)
	if [ -n "$answer" ]; then RESTATECTL_ADDRESS=${answer%% *}; fi
	# An address is a foreign text. What does not look like one is left out.
	printf '%s\n' "${answer#* }" | tr '{' '\n' |
		sed -n 's/^"plain_node_id":"\(N[0-9]\{1,9\}\)".*"address":"\(https\{0,1\}:[]A-Za-z0-9.:/_%[-]*\)".*/\1 \2/p' | sort | head -n 100 >"$work/nodes"
}

# witnesses asks all nodes how they see each other, for a setting of all, and for a small document of the metadata store. Who cannot connect to
# a node misses its setting, and waits for the store. Sixteen at once.
witnesses() (
	asked=0
	while read -r through address; do
		RESTATECTL_ADDRESS=$address
		ask "restatectl/seen-by-$through.json" restatectl $quick sql --json "SELECT '$through' AS seen_by, plain_node_id, gen_node_id, state FROM nodes" &
		ask "witness-$through" restatectl $quick sql --json "SELECT '$through' AS reached_by, count(*) FROM config WHERE key = 'cluster-name'" &
		{
			unset RESTATECTL_ADDRESS # it cannot be used together with a single address
			ask "witness-$through-store" restatectl $quick $single "$address" metadata get --key nodes_config && echo "$address" >>"$work/stores"
		} &
		asked=$((asked + 1))
		if [ $((asked % 16)) = 0 ]; then wait; fi
	done <"$work/nodes"
	wait
)

# unnoticed says whether a node refused the connection, and another one takes it for alive. Nodes need two seconds to notice that one has ended.
unnoticed() {
	sed -n 's/.*"through": "\(N[0-9]*\)".*Connection refused.*/"plain_node_id":"\1"[^}]*"alive"/p' "$work/asked" >"$work/refused" 2>/dev/null
	[ -s "$work/refused" ] && grep -qs -f "$work/refused" "$work"/capture/restatectl/seen-by-*.json
}

# choose_node goes on with the node that sees most others alive, and asks for metadata through the first one that got some.
choose_node() {
	most=0
	case $RESTATECTL_ADDRESS in
	unix:*) echo "$RESTATECTL_ADDRESS" >>"$work/stores" ;;
	esac
	if [ ! -s "$work/nodes" ] && ask witness-store restatectl $quick metadata get --key nodes_config; then
		echo "$RESTATECTL_ADDRESS" >"$work/stores"
		single=--address
	fi
	while read -r id address; do
		alive=$(cat "$work/capture/restatectl/seen-by-$id.json" 2>/dev/null | tr '{' '\n' | grep -c '"alive"')
		if [ "$alive" -gt "$most" ]; then most=$alive node=$id RESTATECTL_ADDRESS=$address; fi
	done <"$work/nodes"
	store=$(head -n 1 "$work/stores" 2>/dev/null) patience=30
	rm -f "$work"/capture/witness-* # the manifest has what they said
}

# ask FILE COMMAND... saves what a command prints. The manifest says when it was asked, how long that took, and what went wrong. A query can
# answer and still miss what some node knows.
ask() {
	file=$work/capture/$1 at=$(now) started=$(date +%s) code=0 empty=''
	shift
	mkdir -p "${file%/*}"
	timeout "$patience" "$@" </dev/null >"$file" 2>"$file.error" || code=$?
	error=$(grep -v 'Query took' "$file.error")
	case $code in
	124 | 143) error="no answer within $patience seconds" ;;
	esac
	rm -f "$file.error"
	if [ "$code" != 0 ]; then rm -f "$file"; elif [ ! -s "$file" ]; then empty=yes; fi
	printf '  {"command": %s, "at": "%s", "seconds": %d, "exit": %d%s%s%s},\n' "$(quote "${called:-$*}")" "$at" $(($(date +%s) - started)) "$code" \
		"${through:+, \"through\": \"$through\"}" "${empty:+, \"empty\": true}" "${error:+, \"error\": $(quote "$error")}" >>"$work/asked"
	return "$code"
}

metadata() (
	unset RESTATECTL_ADDRESS
	if [ -n "$store" ]; then ask "metadata/$1.json" restatectl $single "$store" metadata get --key "$1"; fi
)

# epochs asks for the epochs of all partitions, sixteen at once. There may be thousands.
epochs() {
	partitions=$(sed -n 's/^ *"num_partitions": *\([0-9]*\).*/\1/p' "$work/capture/metadata/partition_table.json" 2>/dev/null)
	partition=0
	while [ "$partition" -lt "${partitions:-0}" ]; do
		if [ $((partition % 16)) = 15 ]; then
			metadata "pp_epoch_$partition" || break # the store does not answer any more
			wait
		else
			metadata "pp_epoch_$partition" &
		fi
		partition=$((partition + 1))
	done
	wait
}

table() { ask "restatectl/sql-$1.json" restatectl sql --json "SELECT * FROM $1"; }

# safe sets "named" to a path that no command takes for an option.
safe() {
	case $1 in
	/*) named=$1 ;;
	*) named=./$1 ;;
	esac
}

# Only the settings with these names keep their values, and addresses lose their users, passwords and queries. All other values become <REDACTED>,
# but for true and false. `restate-lint capture` writes the names here.
settings=''
# In these tables people choose the names, so no name counts.
free='headers|kafka-clusters|datafusion-options'

# running_settings asks for the settings that the nodes run with. Secrets do not even leave the server.
running_settings() (
	called='restatectl sql --json SELECT * FROM config (without secrets)'
	ask restatectl/sql-config.json restatectl sql --json "SELECT plain_node_id, gen_node_id, key, CASE
		WHEN value IS NULL OR value IN ('null', 'true', 'false', '[]') THEN value
		WHEN key ~ '(^|[.])($(printf %s "$settings" | tr ' \n' '||'))\$' AND key !~ '$free'
			THEN regexp_replace(value, '((^|\")([a-z0-9]+://)?)[^\"]*@|[?][^\"]*', '\\1', 'g')
		ELSE '<REDACTED>' END AS value FROM config"
)

# without_secrets prints a program that reads TOML, and writes it without secrets and comments. It fails on anything else.
without_secrets() {
	cat <<-'AWK'
		function take(found) { if (found) { token = substr(rest, 1, RLENGTH); rest = substr(rest, RLENGTH + 1) } return found }
		function need(found) { if (!take(found)) { print "this is no TOML" >"/dev/stderr"; exit 1 } return token }
		function skip() { while (take(match(rest, /^([ \t\r\n]+|#[^\n]*)/))); }
		function key(    name) {
			do name = name need(match(rest, /^[ \t]*([A-Za-z0-9_-]+|"[^"\\\n]*"|'[^'\n]*')[ \t]*[.]?/)); while (name ~ /[.]$/)
			return name
		}
		function pair(table,    name) { name = key(); need(match(rest, /^=[ \t]*/)); return name token value(table "." name) }
		function value(name,    out, list) {
			if (!take(match(rest, /^[[{]/))) return scalar(name)
			out = token; list = token == "["
			for (skip(); !take(match(rest, /^[]}]/)); skip()) {
				out = out (list ? value(name) : pair(name)); skip()
				out = out (rest ~ /^[]}]/ ? "" : need(match(rest, /^,/)) " ")
			}
			return out token
		}
		function scalar(name,    text, own) {
			if (rest ~ /^"""/) need(match(rest, /^"""("?"?([^"\\]|\\.|\\\n))*""""?"?/))
			else if (rest ~ /^'''/) need(match(rest, /^'''('?'?[^'])*''''?'?/))
			else need(match(rest, /^("([^"\\\n]|\\.)*"|'[^'\n]*'|[A-Za-z0-9.:+_-]+)/))
			text = token; own = name; gsub(/.*[.]|["' \t]/, "", own)
			if (text ~ /^(true|false)$/) return text
			sub(/:\/\/.*@/, "://", text)
			if (!(own in listed) || name ~ ENVIRON["free"] || text ~ /[@\\\n]/) return "\"<REDACTED>\""
			sub(/[?].*/, substr(text, 1, 1), text)
			return text
		}
		{ rest = rest $0 "\n" }
		END {
			for (n = split(ENVIRON["settings"], names); n > 0; n--) listed[names[n]] = 1
			if (index(rest, "\357\273\277") == 1) rest = substr(rest, 4)
			for (skip(); rest != ""; skip()) {
				if (take(match(rest, /^[[][[]?/))) { table = token; table = table key(); print table need(match(rest, /^[]][]]?/)) }
				else print pair(table)
				need(match(rest, /^[ \t\r]*(#[^\n]*)?\n/))
			}
		}
	AWK
}

# server_config also saves the names of the variables that win over the file: those of this shell, and of the container's first process.
server_config() {
	without_secrets >"$work/without_secrets.awk"
	safe "$1"
	ask "config/$(plain "$1")" awk -f "$work/without_secrets.awk" "$named"
	ask "config/$(plain "$1").variables" sh -c '{ env; tr "\0" "\n" </proc/1/environ; } 2>/dev/null | sed -n "s/^\(RESTATE_[A-Z0-9_]*\)=.*/\1/p"'
}

data_dir() {
	safe "$1"
	for marker in "$named"/.cluster-marker "$named"/*/.cluster-marker; do
		if [ -f "$marker" ]; then
			ask "config/$(plain "${marker%/*}")/.cluster-marker" cat "$marker"
			ask "config/$(plain "${marker%/*}")/data-directory.txt" ls -la "${marker%/*}"
		fi
	done
}

# snapshots lists all files first, then takes over those that describe them: a snapshot that is new by then is not missing.
snapshots() {
	place=snapshots/$(plain "$1")
	case $1 in
	s3://*)
		ask "$place.txt" aws s3 ls --recursive "${1%/}/"
		for name in latest.json metadata.json; do
			(cd "$work" && ask copied aws s3 cp --recursive --only-show-errors --exclude '*' --include "*$name" "${1%/}/" bucket)
		done
		rm -f "$work/capture/copied"
		descriptions "$work/bucket"
		rm -rf "$work/bucket"
		;;
	*)
		safe "${1#file://}"
		ask "$place.txt" find "${named%/}/" -type f -exec ls -ln {} +
		descriptions "$named"
		;;
	esac
}

# descriptions takes over the small JSON files in a directory of snapshots, without the keys of users in them. It follows no links, and opens no pipes.
# A name with a line break could pass for another path.
descriptions() (
	cd "$1" 2>/dev/null || exit
	find . -name '*[[:cntrl:]]*' -prune -o -type f \( -name latest.json -o -path '*/lsn_*/metadata.json' \) -print 2>/dev/null | while read -r file; do
		copy=$work/capture/$place/$file
		mkdir -p "${copy%/*}"
		grep -v '_key"' "$file" >"$copy" 2>/dev/null || rm -f "$copy"
	done
)

server_log() {
	safe "$1"
	ask "logs/$(plain "$1")" tail -c 2000000 "$named"
}

now() { date -u +%Y-%m-%dT%H:%M:%SZ; }

# quote makes a JSON string of a text.
quote() { printf '%s\n' "$1" | tr -cs ' -~' ' ' | sed 's/ *$//; s/[\\"]/\\&/g; s/.*/"&"/'; }

# plain makes the name of a file from a path.
plain() { printf '%s\n' "$1" | sed 's/[^A-Za-z0-9.-]/_/g; s/^[^A-Za-z0-9]*//'; }

main() {
	if [ -t 1 ]; then
		echo 'The capture is a tar archive. Send it to a file: … | sh > capture.tar' >&2
		exit 2
	fi
	if ! command -v restatectl >/dev/null; then
		echo 'There is no restatectl here. Run this where it is, such as on a node of the cluster.' >&2
		exit 1
	fi
	work=$(mktemp -d) || exit
	trap 'rm -rf "$work"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	mkdir "$work/capture"

	export LC_ALL=C NO_COLOR=1 settings free
	export RESTATECTL_ADDRESS="${address:-${RESTATECTL_ADDRESS:-http://localhost:5122/}}"
	quick='--connect-timeout 1000 --request-timeout 3000' single=--single-address patience=10 through='' called='' node='' captured_at=$(now)
	if ! restatectl $quick --version >/dev/null 2>&1; then quick='' patience=5; fi
	if ! restatectl $single http://localhost --version >/dev/null 2>&1; then single=--address; fi
	if ! timeout 1 true 2>/dev/null; then timeout() { shift && "$@"; }; fi
	capture

	cat >"$work/capture/capture.json" <<-END
		{
		 "captured_at": "$captured_at",
		 "restatectl_version": $(quote "$(restatectl --version 2>/dev/null </dev/null)"),
		 "restate_version": $(quote "$(restate-server --version 2>/dev/null </dev/null)"),
		 "address": $(quote "$RESTATECTL_ADDRESS"),
		 "node": "$node",
		 "asked": [
		$(sort "$work/asked" | sed '$s/,$//')
		 ]
		}
	END
	tar -cf - -C "$work" capture
	if ! grep -q '"exit": 0' "$work/asked"; then
		echo "Nothing answered at $RESTATECTL_ADDRESS. Run this on a node, or name some: restate-lint capture --address http://HOST:5122/,…
restate-lint check says more of this capture." >&2
		exit 1
	fi
}

main
