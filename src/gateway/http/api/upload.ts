/** `POST /api/upload`. Its body is too large for a line, so it comes the way of all files (../file-server.ts). */
import { type Context, Hono } from 'hono';
import { safeName, urlOfFile } from '../../../chat/attachments';
import { SchemaError, type ValuesOf } from '../../../lib/schema';
import { SENDER_HEADER } from '../file-server';
import { bodyOf, NEEDS_LENGTH } from '../files';
import { type Answer, badRequest, json, problem, wrongMethod } from './answers';
import { Caller } from './callers';
import { HOLD_MS, UNAVAILABLE } from './exchange';
import { UPLOAD_FIELDS } from './operations';
import { type ApiService, fromQuery } from './service';

/** @param url the address of the page */
export function uploadRoute(api: Pick<ApiService, 'callerOf'>, url: string): Hono {
  return new Hono().all('/api/upload', async (context) => {
    const { status, headers, body } = await upload(context, api, url).catch((error) => {
      if (error instanceof SchemaError) return problem(badRequest(error.message));
      throw error;
    });
    return new Response(body, { status, headers });
  });
}

async function upload(context: Context, api: Pick<ApiService, 'callerOf'>, url: string): Promise<Answer> {
  const { req } = context;
  if (req.method !== 'POST') return wrongMethod(['POST']);
  const caller = api.callerOf(req.header('authorization') ?? '', req.header(SENDER_HEADER) ?? '');
  if (!(caller instanceof Caller)) return problem(caller);
  return caller.during(0, async () => {
    const refusal = await caller.servedWithin(HOLD_MS, UNAVAILABLE);
    if (refusal) return problem(refusal);
    const fields = fromQuery(UPLOAD_FIELDS, new URL(req.url).search) as ValuesOf<typeof UPLOAD_FIELDS>;
    if (req.header('idempotency-key') !== undefined) return problem(badRequest('upload takes no Idempotency-Key'));
    const body = bodyOf(context);
    if (!body) return problem({ code: 'length-needed', message: NEEDS_LENGTH });
    const name = safeName(fields.name);
    let id = '';
    const onStep = (step: { readonly file: string }) => {
      id = step.file;
    };
    const outcome = await caller.session.upload({ ...fields, name, ...body }, onStep, req.raw.signal);
    return outcome.type === 'error'
      ? problem(outcome)
      : json({ position: outcome.position, url: urlOfFile(url, { id, name }) });
  });
}
