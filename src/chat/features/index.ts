/** All features of the chat. Append new ones: the list index determines the wire numbers of their commands, events and queries. */

import { alerts } from './alerts';
import { away } from './away';
import { bots } from './bots';
import { confirmations } from './confirmations';
import { consumers } from './consumers';
import { devices } from './devices';
import { guests } from './guests';
import { identities } from './identities';
import { inbox } from './inbox';
import { invitations } from './invitations';
import { joinLinks } from './join-links';
import { locks } from './locks';
import { lookups } from './lookups';
import { membership } from './membership';
import { messageChanges } from './message-changes';
import { messages } from './messages';
import { moderation } from './moderation';
import { nicks } from './nicks';
import { notifications } from './notifications';
import { passkeys } from './passkeys';
import { people } from './people';
import { pictures } from './pictures';
import { pins } from './pins';
import { profiles } from './profiles';
import { push } from './push';
import { reactions } from './reactions';
import { readMarkers } from './read-markers';
import { reminders } from './reminders';
import { retention } from './retention';
import { roomLifecycle } from './room-lifecycle';
import { roomOptions } from './room-options';
import { settings } from './settings';
import { signOnSetup } from './sign-on-setup';
import { terminals } from './terminals';
import { threads } from './threads';
import { topic } from './topic';
import { uploads } from './uploads';

export const FEATURES = [
  messages,
  membership,
  readMarkers,
  topic,
  away,
  nicks,
  devices,
  roomOptions,
  moderation,
  retention,
  invitations,
  reactions,
  people,
  roomLifecycle,
  messageChanges,
  notifications,
  uploads,
  bots,
  consumers,
  locks,
  push,
  pins,
  inbox,
  threads,
  settings,
  profiles,
  identities,
  passkeys,
  guests,
  joinLinks,
  terminals,
  pictures,
  lookups,
  alerts,
  confirmations,
  signOnSetup,
  reminders,
] as const;
