// Receives Synod's signed webhook, and pages through Twilio: an SMS with the link that acknowledges, and a call that wakes.
// Needs: npm install standardwebhooks. docs/how-to/pagers.md explains the environment variables.
const { createServer } = require('node:http');
const { Webhook } = require('standardwebhooks');

const { PAGER_SECRET, PREFIXES, TWILIO_ACCOUNT, TWILIO_TOKEN, TWILIO_FROM } = process.env;
const { HOST = '127.0.0.1', PORT = 8090, TWILIO_URL = 'https://api.twilio.com' } = process.env;
const webhook = new Webhook(PAGER_SECRET);
// Members enter their own numbers, and you pay for the calls. So name the numbers that may be called, such as PREFIXES=+4915,+4917.
const prefixes = PREFIXES.split(',').filter(Boolean);
const DAY_MS = 24 * 60 * 60 * 1000;
/** The status for each recent webhook-id. Synod may send a notification twice, and the second one must not ring. */
const handled = new Map();

async function twilio(resource, fields) {
  const { status } = await fetch(`${TWILIO_URL}/2010-04-01/Accounts/${TWILIO_ACCOUNT}/${resource}.json`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(`${TWILIO_ACCOUNT}:${TWILIO_TOKEN}`)}` },
    body: new URLSearchParams({ From: TWILIO_FROM, ...fields }),
    signal: AbortSignal.timeout(8000),
  });
  return status;
}

/** Returns the status for Synod: 204 if the person is paged, 422 if this number cannot be, and 502 if Synod should try again. */
async function page({ type, address, page, acknowledgeUrl }) {
  if (type !== 'page' && type !== 'test') return 204;
  if (!/^\+\d+$/.test(address) || !prefixes.some((prefix) => address.startsWith(prefix))) return 422;
  const spoken = page.title.replace(/[<>&]/g, ' ');
  const statuses = await Promise.all([
    twilio('Calls', { To: address, Twiml: `<Response><Say loop="3">${spoken}</Say></Response>` }).catch(() => 0),
    twilio('Messages', { To: address, Body: `${page.title}\nAcknowledge: ${acknowledgeUrl}` }).catch(() => 0),
  ]);
  // Only the call wakes the person, so its result counts.
  if (statuses[0] === 201) return 204;
  return statuses[0] === 400 ? 422 : 502;
}

async function receive(request) {
  let body = '';
  for await (const text of request.setEncoding('utf8')) {
    body += text;
    if (body.length > 100_000) throw new Error('the body is too long');
  }
  const event = webhook.verify(body, request.headers);
  const id = request.headers['webhook-id'];
  if (!handled.has(id)) {
    handled.set(id, page(event));
    setTimeout(() => handled.delete(id), DAY_MS);
  }
  const status = await handled.get(id);
  if (status === 502) handled.delete(id);
  console.log(`${event.type} for ${event.person}: ${status}`);
  return status;
}

createServer(async (request, response) => {
  response.writeHead(await receive(request).catch(() => 401)).end();
}).listen(PORT, HOST, () => console.log(`listening on port ${PORT}`));
