/** Why an HTTP request failed. `code` is for programs, and never changes. `message` is a sentence for people. */
export interface Problem {
  readonly code: string;
  readonly message: string;
}

/** Thrown while handling an HTTP request, to send an error response. Its `code` determines the HTTP status. */
export class HttpError extends Error implements Problem {
  readonly code: string;

  constructor({ code, message }: Problem) {
    super(message);
    this.code = code;
  }
}

/** Ends the handling of a request with an error response. */
export function fail(code: string, message: string): never {
  throw new HttpError({ code, message });
}
