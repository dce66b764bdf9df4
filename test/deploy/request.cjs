// Sends a request to the node in whose container it runs, and prints the response. The image has no curl.
//
//   docker exec -i CONTAINER node - PUT /kv/greeting '{"value":"hello"}' < test/deploy/request.cjs
const [method = 'GET', path, body = null] = process.argv.slice(2);
fetch(`http://127.0.0.1:8000${path}`, { method, body, redirect: 'manual', headers: { 'content-type': 'application/json' } })
  .then((response) => response.text())
  .then(console.log);
