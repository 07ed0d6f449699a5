"""Prints the name, the id and the JSON of each event that httpx-sse reads. Arguments: the gateway's address, a token."""
import json
import sys

import httpx
from httpx_sse import connect_sse

url, token = sys.argv[1:]
with httpx.Client(timeout=None, headers={"Authorization": f"Bearer {token}"}) as client:
    with connect_sse(client, "GET", f"{url}/api/events") as source:
        for event in source.iter_sse():
            print(json.dumps([event.event, event.id, event.json()]), flush=True)
