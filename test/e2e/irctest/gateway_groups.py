"""A pytest plugin (-p gateway_groups) that selects the tests of irctest that Synod's IRC gateway should pass. GATEWAY_GROUP names
the groups to run, separated by commas: must, should, ops.

A test belongs to the group of the first pattern that matches its `file::test` name. Tests that irctest marks as implementation-specific,
deprecated or strict never run. GATEWAY_GROUP=list prints the number of tests in each group.
"""
import collections, fnmatch, os

GROUPS = [
    # ---- Out of scope: Synod's rooms have no passwords and no bans, and Synod keeps no record of past users (WHOWAS).
    ('must', 'chmodes/modeis*'),
    ('ops', 'chmodes/operator*'), ('no', 'chmodes/*'), ('no', 'channel_*'), ('no', 'statusmsg*'), ('no', 'wallops*'), ('no', 'kill*'), ('no', 'whowas*'),
    ('no', 'metadata*'), ('no', 'redact*'), ('no', 'znc_*'), ('no', 'umodes/*'), ('no', 'account_registration*'), ('no', 'bot_mode*'),
    ('no', 'join*Key*'), ('no', 'join*SingleKey*'), ('no', 'names*Secret'),
    ('no', 'list*FaketimeList*'), ('no', 'who.py*Oper*'), ('no', 'who.py*WhoInvisible*'), ('no', 'oper*'),
    ('no', 'sasl*Scram*'), ('no', 'sasl*NonAscii'), ('no', 'account_tag*Invite'), ('no', 'links*ServicesLinks*'), ('no', 'lusers*Invisible*'),
    # ---- Synod has no "voice" channel mode (+v), and only moderators may set the topic.
    ('no', 'multi_prefix*testMultiPrefix'), ('no', 'topic*TopicMode'),
    # ---- ops: what moderators of a room can do
    ('ops', 'kick*'), ('ops', 'names*testNames2812'), ('ops', 'names*testNamesModern'), ('ops', 'names*Multiple*'), ('ops', 'invite*'),
    ('ops', 'topic*Privileges'), ('ops', 'who.py*testWhoChan'), ('ops', 'who.py*testWhoMultiChan'),
    # ---- must: the commands that the real IRC clients whose traffic we recorded send or depend on
    ('must', 'cap*'), ('must', 'connection_registration*'), ('must', 'isupport*'), ('must', 'join*'), ('must', 'part*'), ('must', 'quit*'),
    ('must', 'messages*'), ('must', 'message_tags*'), ('must', 'echo_message*'), ('must', 'labeled_responses*'), ('must', 'names*'), ('must', 'topic*'),
    ('must', 'away*'), ('must', 'regressions*'), ('must', 'pingpong*'), ('must', 'utf8*'), ('must', 'buffering*'), ('must', 'list*testListEmpty'),
    ('must', 'list*testListOne'), ('must', 'list*testListNonexistent'), ('must', 'who.py*'), ('must', 'whois*'), ('must', 'multi_prefix*'), ('must', 'sasl*'),
    ('must', 'extended_join*'), ('must', 'account_tag*'), ('must', 'websocket*'),
    # ---- should: extensions beyond a basic IRC server, and optional informational commands
    ('should', 'chathistory*'), ('should', 'read_marker*'), ('should', 'monitor*'), ('should', 'multiline*'), ('should', 'list*'),
    ('should', 'lusers*'), ('should', 'help*'), ('should', 'info*'), ('should', 'links*'), ('should', 'time*'), ('should', 'setname*'),
]
NEVER = {'implementation-specific', 'deprecated', 'strict', 'skip'}


def group_of(item):
    if NEVER & {mark.name for mark in item.iter_markers()}: return 'never'
    name = item.nodeid.split('server_tests/')[-1].split('[')[0]
    if 'self_tests' in item.nodeid: return 'never'
    return next((group for group, pattern in GROUPS if fnmatch.fnmatch(name, pattern)), 'unsorted')


def pytest_collection_modifyitems(session, config, items):
    wanted = os.environ.get('GATEWAY_GROUP', 'must').split(',')
    counts, files = collections.Counter(), collections.defaultdict(collections.Counter)
    for item in items:
        group = group_of(item); counts[group] += 1; files[group][item.nodeid.split('server_tests/')[-1].split('::')[0]] += 1
    if wanted == ['list']:
        for group, number in counts.most_common(): print(f'{group}: {number}', dict(files[group]) if group != 'never' else '')
    dropped = [item for item in items if group_of(item) not in wanted]
    config.hook.pytest_deselected(items=dropped); items[:] = [item for item in items if group_of(item) in wanted]
