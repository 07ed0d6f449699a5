"""A bot that answers each !ping exactly once, even if it is killed or runs twice. It needs only Python.

    SYNOD_TOKEN=$(synod bot add pinger --room lobby) python3 bot.py https://chat.example.org

It keeps no local state. The chat stores how far the bot has read, and advances that position atomically with each answer.
"""
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.request

URL = sys.argv[1].rstrip("/")
TOKEN = os.environ["SYNOD_TOKEN"]
CONSUMER = "pings"
# After this many events without an answer, the position is advanced anyway, so that a restart has little to read again.
MAX_BEHIND = 100


def answers_to(event):
    # Ignore bots and notices, because two bots that answer each other would never stop.
    if event["type"] != "message" or event.get("bot") or event.get("notice") or event["text"] != "!ping":
        return []
    # Address a direct message by its number, not by its name, because the nick in the name may now be somebody else's.
    room = f"@#{event['conversation']}" if "conversation" in event else event["room"]
    return [{"type": "post", "room": room, "target": event["index"], "text": "pong", "notice": True}]


def request(path, fields=None, headers=None):
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json", **(headers or {})}
    body = None if fields is None else json.dumps(fields).encode()
    return urllib.request.urlopen(urllib.request.Request(f"{URL}/api/{path}", body, headers), timeout=60)


def call(path, fields=None):
    with request(path, fields) as response:
        return json.load(response)


def events_after(position):
    with request("events", headers={"Last-Event-ID": str(position)}) as stream:
        for line in stream:
            # Skip a line without a line break, which was cut off by a lost connection.
            if line.startswith(b"data:") and line.endswith(b"\n"):
                yield json.loads(line[len(b"data:"):])


def follow():
    call("add-consumer", {"name": CONSUMER})
    position = call(f"consumers?name={CONSUMER}")["rows"][0]["position"]
    print(f"reads on after position {position}", flush=True)
    behind = 0
    for event in events_after(position):
        answers = answers_to(event)
        behind += 1
        if answers or behind >= MAX_BEHIND:
            call("advance", {"consumer": CONSUMER, "from": position, "to": event["position"], "answers": answers})
            position, behind = event["position"], 0


# After any error, start again from the stored position. That includes 409, which means that another copy answered first.
while True:
    try:
        follow()
    except (OSError, http.client.HTTPException) as error:
        if isinstance(error, urllib.error.HTTPError) and error.code == 401:
            sys.exit("the token is not valid")
        print(f"{error}; trying again", file=sys.stderr)
    time.sleep(1)
