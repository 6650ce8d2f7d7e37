/**
 * Is loaded into an operator (`node --import`), and kills it when a write has been done, before it
 * hears of that: a write to the API server or to a node, but for the lease. An operator that
 * repeats what the one before it did gets one write further, or no step of several writes would
 * ever end. The file that WRITES_FILE names has the writes of the last one, a line for each.
 */
import { subscribe } from 'node:diagnostics_channel';
import fs from 'node:fs';
import type { ClientRequest } from 'node:http';
import process from 'node:process';

const file = process.env['WRITES_FILE'] ?? '';
const earlier = fs.readFileSync(file, 'utf8').split('\n');
const writes: string[] = [];

subscribe('http.client.response.finish', (message) => {
  const { request } = message as { readonly request: ClientRequest };
  const [path = ''] = request.path.split('?');
  if (request.method === 'GET' || path.includes('/leases')) return;
  const write = `${request.method} ${path} ${String(request.getHeader('content-length') ?? 0)}`;
  writes.push(write);
  if (earlier.includes(write)) return;
  fs.writeFileSync(file, writes.join('\n'));
  process.kill(process.pid, 'SIGKILL');
});
