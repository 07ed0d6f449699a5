/** In the worker: finds out what a request is for, and who sends it. */
import { isUtf8 } from '#utf8';
import type { Logger } from '../../../lib/log';
import { pushTo } from '../../../lib/multimap';
import { type Fields, SchemaError } from '../../../lib/schema';
import type { ClusterLink } from '../../cluster-link';
import type { Output } from '../../output';
import { type Answer, badRequest, json, type Problem, problem, wrongMethod } from './answers';
import { Caller, Callers, tooMany } from './callers';
import { Streams } from './events';
import { Exchange, HOLD_MS, type Request, type Serve } from './exchange';
import { Hooks } from './hooks';
import { jsonSchemaOf } from './json-schema';
import { openApiDocument } from './openapi';
import { type Call, EVENTS_FIELDS, keyOf, OPERATIONS, type Operation, valuesOf } from './operations';

const NO_TOKEN: Problem = { code: 'bad-token', message: 'send a token as Authorization: Bearer TOKEN' };
const NO_ROUTE: Problem = { code: 'not-found', message: 'there is no such operation; /api/openapi.json lists all' };
const ADVICE = 'it may be carried out or not; with an Idempotency-Key it can safely be sent again';
const NOT_IN_TIME: Problem = { code: 'unconfirmed', message: `not confirmed within ${HOLD_MS / 1000} s: ${ADVICE}` };

const BY_PATH = new Map<string, Operation[]>();
for (const one of OPERATIONS) pushTo(BY_PATH, `/api/${one.name}`, one);

export class ApiService {
  private readonly callers: Callers;
  private readonly hooks: Hooks;
  private readonly streams: Streams;
  private document: Answer | undefined;

  constructor(
    private readonly link: ClusterLink,
    private readonly log: Logger,
  ) {
    this.callers = new Callers(link);
    this.hooks = new Hooks(this.callers, link.machine, link.limits.textBytes);
    this.streams = new Streams(link.machine);
  }

  open(address: string, output: Output): Exchange {
    return new Exchange(address, output, {
      serve: this.serve,
      timers: this.link.machine.timers,
      log: this.log,
    });
  }

  close(): Promise<unknown> {
    return this.callers.close();
  }

  /** @param bytes of the request */
  callerOf(authorization: string, address: string, bytes = 0): Caller | Problem {
    const [, token] = /^bearer +(\S+)$/i.exec(authorization) ?? [];
    return token === undefined ? NO_TOKEN : this.callers.admit(token, address, bytes);
  }

  private readonly serve: Serve = (request, exchange) =>
    this.route(request, exchange).catch((error) => {
      if (error instanceof SchemaError) return problem(badRequest(error.message));
      throw error;
    });

  private async route(request: Request, exchange: Exchange): Promise<Answer | undefined> {
    const { method, url, body } = request;
    const [path = ''] = url.split('?', 1);
    const query = url.slice(path.length + 1);
    // Senders for Discord add a word after the token.
    const [, , token = ''] = path.split('/');
    if (path.startsWith('/hooks/'))
      return method === 'POST' ? this.hooks.serve(token, request, exchange) : wrongMethod(['POST']);
    const isOwn = path === '/api/openapi.json' || path === '/api/events';
    const found = BY_PATH.get(path) ?? [];
    const methods = isOwn ? ['GET'] : found.map((one) => one.method);
    if (!methods.includes(method)) return methods.length > 0 ? wrongMethod(methods) : problem(NO_ROUTE);
    if (path === '/api/openapi.json') {
      this.document ??= json(openApiDocument());
      return this.document;
    }
    const caller = this.callerOf(request.authorization, exchange.address, body.length);
    if (!(caller instanceof Caller)) return problem(caller);
    return caller.during(body.length, async () => {
      const refusal = await (method === 'GET' ? caller.opened() : caller.served());
      if (refusal || exchange.hasLeft) return refusal && problem(refusal);
      const operation = found.find((one) => one.method === method);
      if (!operation) {
        const { consumer } = fromQuery(EVENTS_FIELDS, query);
        return this.streams.serve(caller, exchange, request.lastEventId, consumer as string | undefined);
      }
      const outcome = await (method === 'GET'
        ? operation.run({ caller, post: (command) => caller.session.post(command) }, fromQuery(operation.fields, query))
        : change(operation, caller, request, exchange));
      return 'result' in outcome ? json(outcome.result) : problem(outcome);
    });
  }
}

async function change(
  operation: Operation,
  caller: Caller,
  request: Request,
  exchange: Exchange,
): ReturnType<Operation['run']> {
  const { name, fields, more, takesKey } = operation;
  const values = valuesOf(fields, jsonOf(request.body), more);
  const key = keyOf(request, caller);
  if (key && 'code' in key) return key;
  if (key && !takesKey) return badRequest(`${name} takes no Idempotency-Key`);
  if (caller.isSlowed) return tooMany('this token posts too fast');
  exchange.lateProblem = NOT_IN_TIME;
  const post: Call['post'] = (command) =>
    caller.session.post(
      key ? { type: 'once', ...key, request: caller.hashOf(JSON.stringify(command)), command } : command,
    );
  return operation.run({ caller, post }, values);
}

/** Whatever its Content-Type says, so that `curl -d` works. @throws SchemaError */
function jsonOf(body: Buffer): unknown {
  try {
    if (isUtf8(body)) return JSON.parse(body.toString());
  } catch {}
  throw new SchemaError('the body is not JSON in UTF-8; without fields, send {}');
}

/** @throws SchemaError */
export function fromQuery(fields: Fields, query: string): Readonly<Record<string, unknown>> {
  const given = new Map<string, unknown>();
  for (const [name, value] of new URLSearchParams(query)) {
    if (given.has(name)) throw new SchemaError('a parameter is given twice');
    const { type } = Object.hasOwn(fields, name) ? jsonSchemaOf(fields[name] as Fields[string]) : { type: '' };
    given.set(name, type === 'integer' && /^\d+$/.test(value) ? Number(value) : value);
  }
  return valuesOf(fields, Object.fromEntries(given));
}
