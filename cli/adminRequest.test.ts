import { expect, test } from '@jest/globals';
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { sendAdmin } from './adminRequest.ts';
import { setPresentTls } from './parsing/tlsFlags.ts';
import { setPresentEnvironment } from './parsing/userFlags.ts';

test("with TLS flags, a local port without TLS gets the request and the command's token", async () => {
  const server = http.createServer(({ headers }, response) =>
    response.end(JSON.stringify(headers)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  setPresentTls({});
  setPresentEnvironment({ WALRUS_ADMIN_TOKEN: 'secret' });
  const request = { address, method: 'GET', path: '/', timeoutMs: 30_000 } as const;
  const { body } = await sendAdmin(request).finally(() => server.close());
  expect(body).toMatchObject({ 'x-walrus-admin-token': 'secret' });
});
