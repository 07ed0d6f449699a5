"""Answers each mention in its thread, reacts to it, and uploads a file. Needs: pip install slack_bolt"""

import os

from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler

app = App(token=os.environ["SLACK_BOT_TOKEN"])


@app.event("app_mention")
def on_mention(event, say, client):
    thread_ts = event.get("thread_ts", event["ts"])
    say(text=f"On it, <@{event['user']}>!", thread_ts=thread_ts)
    client.reactions_add(channel=event["channel"], timestamp=event["ts"], name="eyes")
    client.files_upload_v2(channel=event["channel"], thread_ts=thread_ts, filename="request.txt", content=event["text"])


if __name__ == "__main__":
    SocketModeHandler(app, os.environ["SLACK_APP_TOKEN"]).start()
