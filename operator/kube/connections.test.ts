import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { Connections } from './connections.ts';
import { CERTIFICATE, KEY } from './testing/certificate.ts';

/** Sockets of the API server, and how many requests each has had. */
let served: Map<Socket, number>;
/** What the server does instead of an answer. */
let onRequest: (socket: Socket, count: number) => boolean;
let server: https.Server;
let closing: (() => void)[];

beforeEach(async () => {
  served = new Map();
  closing = [];
  onRequest = () => false;
  const options = { key: KEY, cert: CERTIFICATE, requestCert: true, rejectUnauthorized: false };
  server = https.createServer(options, (request, response) => {
    const { socket } = request;
    const count = (served.get(socket) ?? 0) + 1;
    served.set(socket, count);
    if (onRequest(socket, count)) return;
    const isCertified =
      socket instanceof TLSSocket && socket.getPeerX509Certificate() !== undefined;
    response.end(`${request.method} ${request.url} by ${isCertified ? 'walrus-test' : 'nobody'}`);
  });
  await listen(server);
});

afterEach(() => {
  for (const close of closing) close();
  server.closeAllConnections();
  server.close();
});

async function listen(listener: net.Server): Promise<number> {
  await new Promise<void>((resolve) => listener.listen(0, '127.0.0.1', resolve));
  return (listener.address() as AddressInfo).port;
}

function connectionsBy(proxy: string | null = null): Connections {
  const connections = new Connections(urlOf('/'), proxy);
  closing.push(() => connections.close());
  return connections;
}

function urlOf(path: string): URL {
  return new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}${path}`);
}

async function send(
  connections: Connections,
  path: string,
  options: https.RequestOptions = {},
): Promise<string> {
  const response = await connections.send(urlOf(path), { ca: CERTIFICATE, ...options }, '');
  const chunks: Buffer[] = [];
  for await (const chunk of response as AsyncIterable<Buffer>) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

describe('connections to the API server', () => {
  test('are reused for sequential requests', async () => {
    const connections = connectionsBy();
    for (let i = 0; i < 20; i++) {
      const method = i % 2 === 0 ? 'GET' : 'PATCH';
      expect(await send(connections, `/${i}`, { method })).toBe(`${method} /${i} by nobody`);
    }
    expect([...served.values()]).toEqual([20]);
  });

  test('are opened for each concurrent request', async () => {
    const connections = connectionsBy();
    for (let i = 0; i < 5; i++) {
      await Promise.all(['/a', '/b', '/c'].map((path) => send(connections, path)));
    }
    expect(served.size).toBe(3);
  });

  test('belong to one client certificate: a new one is presented on a new connection', async () => {
    const connections = connectionsBy();
    const certified = { key: KEY, cert: CERTIFICATE };
    expect(await send(connections, '/')).toBe('GET / by nobody');
    expect(await send(connections, '/', certified)).toBe('GET / by walrus-test');
    expect(await send(connections, '/', certified)).toBe('GET / by walrus-test');
    expect([...served.values()]).toEqual([1, 2]);
  });

  test('are made only to a trusted server', async () => {
    const connections = connectionsBy();
    await expect(send(connections, '/', { ca: [] })).rejects.toThrow(/certificate/);
    const name = { servername: 'another.example' };
    await expect(send(connections, '/', name)).rejects.toThrow(/another.example/);
    expect(await send(connections, '/', { ca: [], rejectUnauthorized: false })).toMatch('GET /');
  });

  test('that were closed while they were idle: the request is sent once more', async () => {
    const connections = connectionsBy();
    await Promise.all(['/a', '/b'].map((path) => send(connections, path)));
    onRequest = (socket, count) => {
      if (count > 1) socket.destroy();
      return count > 1;
    };
    expect(await send(connections, '/c', { method: 'PUT' })).toBe('PUT /c by nobody');
    expect([...served.values()].sort()).toEqual([1, 1, 2]);
  });

  test('that close when new fail the request', async () => {
    const connections = connectionsBy();
    await send(connections, '/a');
    onRequest = (socket) => {
      socket.destroy();
      return true;
    };
    await expect(send(connections, '/b')).rejects.toThrow('socket hang up');
    expect([...served.values()].sort()).toEqual([1, 2]);
  });

  test.each(['http', 'socks5'])('are reused through a proxy (%s)', async (protocol) => {
    const tunnels: Socket[] = [];
    const proxy = protocol === 'http' ? httpProxy(tunnels) : socksProxy(tunnels);
    const connections = connectionsBy(`${protocol}://127.0.0.1:${await listen(proxy)}`);
    closing.push(() => {
      for (const tunnel of tunnels) tunnel.destroy();
      proxy.close();
    });
    for (const path of ['/a', '/b', '/c']) {
      expect(await send(connections, path)).toBe(`GET ${path} by nobody`);
    }
    expect([tunnels.length, [...served.values()]]).toEqual([1, [3]]);
  });
});

function join(client: Socket, port: number, tunnels: Socket[]): Socket {
  const target = net.connect(port, '127.0.0.1');
  tunnels.push(client);
  client.pipe(target).pipe(client);
  for (const socket of [client, target]) socket.on('error', () => target.destroy());
  return target;
}

function httpProxy(tunnels: Socket[]): http.Server {
  const proxy = http.createServer();
  proxy.on('connect', (request, client: Socket) => {
    const port = Number(request.url?.split(':')[1]);
    const target = join(client, port, tunnels);
    target.once('connect', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
  });
  return proxy;
}

/** Version 5, without a login, to an IPv4 address. */
function socksProxy(tunnels: Socket[]): net.Server {
  return net.createServer((client) => {
    client.once('data', () => {
      client.write(Buffer.from([5, 0]));
      client.once('data', (request) => {
        client.write(Buffer.from([5, 0, 0, 1, 127, 0, 0, 1, 0, 0]));
        join(client, Buffer.from(request).readUInt16BE(8), tunnels);
      });
    });
  });
}
