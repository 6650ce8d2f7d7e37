// A token service on loopback, for `node --input-type=module - PORT KEY_ID SECRET` in a pod. It
// gives these keys to the first request, prints who has asked, and ends.
import { Buffer } from 'node:buffer';
import http from 'node:http';
import process from 'node:process';
import { text } from 'node:stream/consumers';
import { URLSearchParams } from 'node:url';

const VALID_MS = 3_600_000;
const [port, keyId, secret] = process.argv.slice(2);
const tag = (name, ...content) => `<${name}>${content.join('')}</${name}>`;

const server = http.createServer(async (request, response) => {
  const { Action, RoleArn, WebIdentityToken } = Object.fromEntries(
    new URLSearchParams(await text(request)),
  );
  const { sub, aud } = JSON.parse(Buffer.from(WebIdentityToken.split('.')[1], 'base64url'));
  const credentials = tag(
    'Credentials',
    tag('AccessKeyId', keyId),
    tag('SecretAccessKey', secret),
    tag('Expiration', new Date(Date.now() + VALID_MS).toISOString()),
  );
  response.writeHead(200, { 'content-type': 'text/xml', connection: 'close' });
  response.end(tag(`${Action}Response`, tag(`${Action}Result`, credentials)));
  process.stdout.write(JSON.stringify({ Action, RoleArn, sub, aud }));
  server.close();
});
server.listen(Number(port), '127.0.0.1');
