/** Compares the HTTP API with the `--json` input types of docs/reference/json.md. test/e2e/openapi.test.ts checks real responses. */
import { JSON_FORMS } from '../../../../src/client/commands/input';
import { OPERATIONS } from '../../../../src/gateway/api/operations';

test('each --json input type has an HTTP API operation with the same fields, unless it needs a session', () => {
  const missing = JSON_FORMS.filter(({ type, fields }) => {
    const operation = OPERATIONS.find(({ name }) => name === type);
    return !operation || Object.keys(fields).some((field) => !(field in operation.fields));
  });
  expect(missing.map(({ type }) => type)).toEqual(['command', 'quit']);
});
