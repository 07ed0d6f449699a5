/** The measurements of `bench:page`. Each takes the folder of a build, and runs on a chat of its own. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { familyOf, residentMbOf } from '../lib/usage';
import { PagingChat } from './chat';
import type { LoadSettings } from './load';
import { storm } from './requests';

/** Takes one sample for the line of the table that has this title. */
export type Note = (title: string, value: number) => void;
export type Row = (root: string, note: Note) => Promise<void>;

const MEMBERS = 8;
const PAGES_PER_LOAD = 7;
const POSTS = 7;
const FAILOVERS = 2;
/** The time that a load, or a gateway that has just started, gets to reach its steady state. */
const SETTLE_MS = 1500;
const REST_MS = 5 * 60_000;

export const ROWS = {
  quiet: (root, note) => PagingChat.with({ root }, (chat) => pages(chat, 'a page in a quiet chat, ms', note)),
  posts: underLoad('posts', 'eight members post'),
  history: underLoad('history', 'eight members read large history pages'),
  search: underLoad('search', 'eight members search'),
  storm: underLoad('storm', 'two members send storms'),
  'third-storm': thirdStorm,
  post,
  killed: failover('SIGKILL', 'is killed'),
  frozen: failover('SIGSTOP', 'falls silent'),
  memory,
} satisfies Record<string, Row>;

async function pages(chat: PagingChat, title: string, note: Note): Promise<void> {
  // The first page is not counted, because it loads code.
  await chat.page(await chat.addPagingWebhook());
  for (let page = 0; page < PAGES_PER_LOAD; page += 1) {
    const webhook = await chat.addPagingWebhook();
    // The pause varies, so that pages do not keep meeting the same phase of the load.
    await sleep(200 + 200 * Math.random());
    note(title, await chat.page(webhook));
  }
}

function underLoad(name: LoadSettings['name'], situation: string): Row {
  return (root, note) =>
    PagingChat.with({ root }, async (chat) => {
      const members = await Promise.all(Array.from({ length: MEMBERS }, (_, at) => addMember(chat, `member${at}`)));
      const settings: LoadSettings = { name, url: chat.urlOf(1), members };
      const load = fork(path.join(__dirname, 'load.ts'), [JSON.stringify(settings)]);
      const progressOfLoad = async () => {
        load.send('progress');
        const [bytes] = await once(load, 'message');
        return { bytes, atMs: performance.now() };
      };
      try {
        await progressOfLoad();
        await sleep(SETTLE_MS);
        const first = await progressOfLoad();
        await pages(chat, `a page while ${situation}, ms`, note);
        const last = await progressOfLoad();
        if (name === 'history')
          note('what those readers get, MB/s', (last.bytes - first.bytes) / 1000 / (last.atMs - first.atMs));
      } finally {
        load.kill();
      }
    });
}

/** Adds a member with a webhook, who posts 40 messages of 8 KB. */
async function addMember(chat: PagingChat, nick: string): Promise<LoadSettings['members'][number]> {
  const token = await chat.addPerson(nick, ['busy', 'long', 'noise']);
  for (let message = 0; message < 40; message += 1) {
    const words = Array.from({ length: 1000 }, (_, at) => `word${(7 * at + message) % 500}`);
    await chat.call(token, 'post', { room: 'long', text: words.join(' ') });
  }
  return { token, webhook: await chat.addWebhook('noise', token) };
}

/** Sends storms of distinct alerts, one after the other. @returns the milliseconds until the last one was taken */
async function storms(webhook: string, count: number): Promise<number> {
  for (let number = 1; number < count; number += 1) await storm(webhook, `Storm${number}`);
  return storm(webhook, 'LastStorm');
}

function thirdStorm(root: string, note: Note): Promise<void> {
  return PagingChat.with({ root }, async (chat) => {
    const takenMs = await storms(await chat.addWebhook('ops'), 3);
    note('the third storm of 5,000 alerts in a row, until it is taken, ms', takenMs);
  });
}

function post(root: string, note: Note): Promise<void> {
  return PagingChat.with({ root }, async (chat) => {
    // Post 0 is not counted, because it fills the caches.
    for (let number = 0; number <= POSTS; number += 1) {
      const startMs = performance.now();
      const { status, stderr } = await chat.run('bob', 'post', `message ${number}`);
      if (status !== 0) throw new Error(`synod post: ${stderr}`);
      if (number > 0) note('`synod post` on loopback, ms', performance.now() - startMs);
    }
  });
}

/** @param signal SIGKILL closes the host's connections. After SIGSTOP they stay open, as when a host loses its power or its network */
function failover(signal: 'SIGKILL' | 'SIGSTOP', fate: string): Row {
  return (root, note) =>
    PagingChat.with({ root, hosts: 3 }, async (chat) => {
      await chat.signal('gateway 1', 'SIGTERM');
      for (let sample = 0; sample < FAILOVERS; sample += 1) {
        const leader = await chat.untilServing();
        const others = chat.serverIds.filter((host) => host !== leader);
        // The first gateway that runs becomes the sender.
        await chat.startGateway(leader);
        await chat.page(await chat.addPagingWebhook(leader));
        await Promise.all(others.map((host) => chat.startGateway(host)));
        const webhook = await chat.addPagingWebhook(others[sample % others.length]);
        await chat.page(webhook);
        await sleep(SETTLE_MS + 1000 * Math.random());
        const senders = chat.serverIds.filter((host) => chat.hasLogged(`gateway ${host}`, 'now sends the pushes'));
        if (senders.join() !== String(leader) || (await chat.untilServing()) !== leader)
          throw new Error(`host ${leader} no longer both leads and sends; run this on an idle machine`);

        for (const name of chat.processesOf(leader)) void chat.signal(name, signal);
        note(`the first page after the host that leads and sends ${fate}, ms`, await chat.page(webhook));

        await Promise.all(chat.processesOf(leader).map((name) => chat.signal(name, 'SIGKILL')));
        await Promise.all(others.map((host) => chat.signal(`gateway ${host}`, 'SIGTERM')));
        chat.startServer(leader);
        chat.startBalancer(leader);
      }
    });
}

function memory(root: string, note: Note): Promise<void> {
  return PagingChat.with({ root, supervised: true }, async (chat) => {
    const pids = () => ['server 1', 'gateway 1'].flatMap((name) => familyOf(chat.pidOf(name)).slice(1));
    const residentMb = () => pids().reduce((sum, pid) => sum + residentMbOf(pid), 0);
    const webhook = await chat.addPagingWebhook();
    await chat.page(webhook);
    await sleep(SETTLE_MS);
    const beforeMb = residentMb();
    note('memory of the server and the gateway before seven storms, MB', beforeMb);
    await storms(webhook, 7);
    note('right after them, MB', residentMb());
    await sleep(REST_MS);
    note('five minutes later, MB', residentMb());
    note('five minutes later, as a multiple of that before', residentMb() / beforeMb);
  });
}
