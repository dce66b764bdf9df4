import { encodeSegment } from '../../../../store/api/key.ts';
import type { DialectCall } from '../../../../store/api/labs/dialect.ts';
import { type Bindings, renderTemplate, renderText } from '../../../../store/api/labs/template.ts';

/**
 * A request as it is written to the socket. Its path is not a URL object, because
 * that would remove the path segments `.` and `..`, which are valid keys.
 */
export interface RenderedRequest {
  readonly method: DialectCall['method'];
  /** Path and query, percent-encoded. */
  readonly target: string;
  readonly body: string | null;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Returns the request for these values. Throws `bad_request` if the path or query would contain an unpaired surrogate. */
export function renderRequest(call: DialectCall, values: Bindings): RenderedRequest {
  const path = call.path
    .split('/')
    .map((segment) => encode(segment, values))
    .join('/');
  const query = Object.entries(call.query ?? {}).map(([name, template]) => `${encodeURIComponent(name)}=${encode(template, values)}`);
  return {
    method: call.method,
    target: query.length === 0 ? path : `${path}?${query.join('&')}`,
    body: call.body === undefined ? null : renderTemplate(call.body, values),
    ...(call.headers === undefined ? {} : { headers: call.headers }),
  };
}

/** Percent-encodes the values of the placeholders, but not the template's own text. */
function encode(template: string, values: Bindings): string {
  return renderText(template, values, encodeSegment);
}
