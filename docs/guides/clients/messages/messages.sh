#!/usr/bin/env bash
# Publishes messages, retries with an idempotency key, reads the topic, and waits for a new message.
set -euo pipefail

IFS=, read -r -a members <<< "${ORDO_SERVER:-127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430}"
topic=http://${members[0]}/v1/topics/rates/messages

publish() { curl -sS --fail-with-body "$topic" -H 'Content-Type: text/plain' -d "$1" "${@:2}" | sed 's/.*"first":\([0-9]*\).*/\1/'; }

echo "published: $(publish 'EUR 1.08')"
echo "by key: $(publish 'EUR 1.09' -H 'Idempotency-Key: rate-2') and again $(publish 'EUR 1.09' -H 'Idempotency-Key: rate-2')"
page=$(curl -sS "$topic?offset=1")
grep -o '"offset":[0-9]*\|"data":"[^"]*"' <<< "$page"
cursor=$(sed 's/.*"nextOffset":\([0-9]*\),"topicId":\([0-9]*\).*/offset=\1\&topicId=\2/' <<< "$page")

(sleep 0.2 && publish 'EUR 1.10' > /dev/null) & # Simulates another publisher.
curl -sS "$topic?$cursor&wait=30s" | grep -o '"data":"[^"]*"' # Waits for the next message.
wait
