// Answers each mention in its thread, reacts to it, and uploads a file. Needs: npm install @slack/bolt
const { App } = require('@slack/bolt');

const app = new App({ token: process.env.SLACK_BOT_TOKEN, appToken: process.env.SLACK_APP_TOKEN, socketMode: true });

app.event('app_mention', async ({ event, say, client }) => {
  const thread_ts = event.thread_ts ?? event.ts;
  await say({ text: `On it, <@${event.user}>!`, thread_ts });
  await client.reactions.add({ channel: event.channel, timestamp: event.ts, name: 'eyes' });
  await client.files.uploadV2({ channel_id: event.channel, thread_ts, filename: 'request.txt', content: event.text });
});

app.start().then(() => app.logger.info('Bolt app is running!'));
