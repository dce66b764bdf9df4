import { expect, test } from 'vitest';
import { pathsIn } from '../../../../../src/extensions/programs/labs/api/source-paths.ts';

test.for<readonly [source: string, paths: readonly string[]]>([
  ['@app.put("/items/<path:key>")', ['/items']],
  ['mux.HandleFunc("PUT /items/{id}/value", put)', ['/items/{key}/value']],
  [String.raw`/^\/v2\/docs\/([^/]+)$/.exec(path)`, ['/v2/docs']],
  ['API = "/api"\napp.post(f"{API}/entries")', ['/api', '/entries', '/api/entries']],
  ["if (parts[0] === 'v1' && parts[1] === 'docs')", ['/v1/docs']],
  ['curl http://localhost:8000/records?key=a', ['/records']],
  ['seconds = ms /1000 // a/b', []],
])('the paths of %s', ([text, paths]) => {
  expect(pathsIn([{ name: 'app', text }])).toEqual(paths);
});
