/** The OpenAPI document of the API, made from the table of operations. */
import { count, type Fields, optional, text } from '../../lib/schema';
import { VERSION } from '../../lib/version';
import { closed, isRequired, type JsonSchema, jsonSchemaOf, objectOf, ref } from '../http/json-schema';
import { EVENTS_FIELDS, KEY_PATTERN, OPERATIONS, type Operation, UPLOAD_FIELDS } from './operations';
import { NAMED_SCHEMAS, PROBLEM } from './results';

const BINARY = { type: 'string', format: 'binary' };
const KEY = {
  name: 'Idempotency-Key',
  in: 'header',
  description: 'The same request with the same key counts once, at any gateway, for a day.',
  schema: { type: 'string', pattern: KEY_PATTERN.source },
};
const LAST_EVENT_ID = {
  name: 'Last-Event-ID',
  in: 'header',
  description: 'The stream goes on after this event.',
  schema: { type: 'string', pattern: '^\\d{0,15}$' },
};

export function openApiDocument(): object {
  const paths: Record<string, object> = {};
  for (const one of OPERATIONS) {
    const path = `/api/${one.name}`;
    paths[path] = { ...paths[path], [one.method.toLowerCase()]: describe(one) };
  }
  paths['/api/events'] = {
    get: {
      operationId: 'get-events',
      summary: 'all that happens in your rooms and conversations: from now on, or from where a consumer is',
      parameters: [...inQuery(EVENTS_FIELDS), LAST_EVENT_ID],
      responses: responses(
        'text/event-stream',
        { type: 'string' },
        'The id of each event is its position. Its data is an Event.',
      ),
    },
  };
  paths['/api/upload'] = {
    post: {
      operationId: 'post-upload',
      summary: 'post a file in a room, or to @username',
      parameters: [...inQuery(UPLOAD_FIELDS), KEY],
      requestBody: {
        required: true,
        description: 'The file, or a form with one file. Fields of a form may replace parameters of the query.',
        content: {
          'application/octet-stream': { schema: BINARY },
          'multipart/form-data': { schema: objectOf({ file: BINARY }) },
        },
      },
      responses: responses('application/json', objectOf({ position: count, url: optional(text) })),
    },
  };
  for (const [use, summary] of Object.entries({ photo: 'set your photo', 'chat-icon': "set the chat's icon" })) {
    const requestBody = { required: true, content: { 'application/octet-stream': { schema: BINARY } } };
    const result = responses('application/json', objectOf({ id: text }));
    paths[`/api/${use}`] = { post: { operationId: `post-${use}`, summary, requestBody, responses: result } };
  }
  return {
    openapi: '3.1.0',
    info: { title: 'Synod', version: VERSION, description: 'docs/reference/http-api.md of the package explains it.' },
    // A relative URL, so that it stays correct when a proxy serves the API under a path prefix.
    servers: [{ url: '..' }],
    security: [{ token: [] }],
    paths,
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      schemas: { ...NAMED_SCHEMAS, Problem: jsonSchemaOf(PROBLEM) },
      responses: {
        Problem: {
          description:
            'RFC 9457. 429 and 503 have Retry-After. After 503 with the code unconfirmed, it may still be carried out.',
          content: { 'application/problem+json': { schema: ref('Problem') } },
        },
      },
    },
  };
}

function describe({ method, name, summary, fields, more, takesKey, result }: Operation): object {
  const schema = closed(objectOf({ ...fields, ...more }));
  return {
    operationId: `${method.toLowerCase()}-${name}`,
    summary,
    parameters: method === 'GET' ? inQuery(fields) : takesKey ? [KEY] : [],
    ...(method === 'POST' && { requestBody: { required: true, content: { 'application/json': { schema } } } }),
    responses: responses('application/json', result),
  };
}

function inQuery(fields: Fields): readonly object[] {
  return Object.entries(fields).map(([name, one]) => ({
    name,
    in: 'query',
    required: isRequired(one),
    schema: jsonSchemaOf(one),
  }));
}

function responses(media: string, schema: JsonSchema, description = 'Done.'): object {
  const problem = { $ref: '#/components/responses/Problem' };
  return { 200: { description, content: { [media]: { schema } } }, '4XX': problem, '5XX': problem };
}
