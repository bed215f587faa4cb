#!/usr/bin/env bash
# Requests IDs from Ordo singly, as a range, with an idempotency key, and in bulk. Usage: next.sh [COUNT]
set -euo pipefail

IFS=, read -r -a members <<< "${ORDO_SERVER:-127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430}"
limit_s=10 # The time limit for retries.
call_s=8   # The timeout of one attempt. A member responds within 5 s.

# Tries the members in turn, and prints the response body. Usage: call REPEATABLE METHOD PATH [CURL_OPTION...]
# REPEATABLE is "yes" if the request is safe to retry after an unknown outcome, and "no" otherwise.
call() {
  local index=0 repeatable=$1 method=$2 path=$3 in_doubt=no until=$((SECONDS + limit_s)) response status body
  shift 3
  while ((SECONDS < until)); do
    # Some proxies reject a POST without Content-Length, so -d '' sends an empty body.
    # -w appends a line with the HTTP status (000 without a response) and curl's exit code.
    response=$(curl -s --max-time "$call_s" -X "$method" -d '' "$@" -w '\n%{http_code} %{exitcode}' "http://${members[index]}$path") || true
    body=${response%$'\n'*} status=${response##*$'\n'}
    case $status in
      2??' 0') printf '%s\n' "$body" && return ;;
      503* | '000 7') ;; # The request had no effect, or curl could not connect.
      504* | 000* | 2*) in_doubt=yes ;; # The outcome is unknown, or the response was truncated.
      *) printf 'rejected: %s\n' "$body" >&2 && return 2 ;;
    esac
    if [[ $in_doubt == yes && $repeatable == no ]]; then
      break
    fi
    index=$(((index + 1) % ${#members[@]}))
    sleep 0.1
  done
  if [[ $in_doubt == yes ]]; then
    printf 'OutcomeUnknown: Retry with the same idempotency key. %s\n' "$body" >&2
  else
    printf 'Unavailable: It is safe to retry. %s\n' "$body" >&2
  fi
  return 1
}

field() { sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p"; }

one=$(call no POST /v1/sequences/orders/next)
echo "one: $(field first <<< "$one")"

ten=$(call no POST '/v1/sequences/orders/next?count=10')
echo "ten: $(field first <<< "$ten") to $(field last <<< "$ten")"

with_key() { call yes POST "/v1/sequences/orders/next?count=$1" -H 'Idempotency-Key: order-4711'; }
keyed=$(with_key 1)
again=$(with_key 1)
echo "by key: $(field first <<< "$keyed") and again $(field first <<< "$again")"

# In a session, the request number identifies a retry, so no idempotency key is needed.
opened=$(call yes POST /v1/sessions)
session=$(field id <<< "$opened")
ids=()
for ((number = 1; number <= ${1:-10}; number++)); do
  response=$(call yes POST /v1/sequences/orders/next -H "Ordo-Session-Id: $session" -H "Ordo-Request-Number: $number" -H "Ordo-Lowest-Pending: $number")
  ids+=("$(field first <<< "$response")")
done
echo "in a session: ${#ids[@]} ids, ${ids[0]} to ${ids[-1]}"
call yes DELETE "/v1/sessions/$session" > /dev/null || true # If this fails, the session expires later.

with_key 2 2>&1 || true
