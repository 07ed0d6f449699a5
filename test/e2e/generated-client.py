"""Uses the client that openapi-python-client has generated. Arguments: the gateway's URL, a token, a room."""
import io
import sys

from synod_client import AuthenticatedClient
from synod_client.api.default import get_history, post_post, post_upload
from synod_client.models import Message, PostPostBody, PostPostBodyCardsItem
from synod_client.types import File

url, token, room = sys.argv[1:]
client = AuthenticatedClient(url, token)
posted = post_post.sync(client=client, body=PostPostBody(room=room, text="deployed", notice=True), idempotency_key="build-1")
post_upload.sync(client=client, room=room, name="build.log", target=posted.index, body=File(io.BytesIO(b"\x00\xff\n")))
first, second = [one for one in get_history.sync(client=client, room=room).messages if isinstance(one, Message)]
print(first.text, first.notice, first.bot, second.file.name, second.file.bytes_, second.target == first.index)
card = PostPostBodyCardsItem.from_dict({"color": "red", "fields": [{"name": "host", "value": "db1"}]})
post_post.sync(client=client, body=PostPostBody(room=room, cards=[card]))
print(get_history.sync(client=client, room=room).messages[-1].cards[0].fields[0].name)
