/** Settings of further listeners. */
import { expect, test } from '@jest/globals';
import { printConfig, resolveConfig } from './config.ts';

function resolve(line: string, env: Readonly<Record<string, string>> = {}) {
  return resolveConfig({ argv: line === '' ? [] : line.split(' '), env });
}

function problems(line: string): string[] {
  return resolve(line).errors.map(({ message }) => message);
}

test('listeners come from flags, the environment and the file, and are printed as given', () => {
  const line =
    '--client-listeners external=9094 --client-listeners tls=9095 ' +
    '--client-listener-addresses external=node-1.example.com:31094,tls=[::1]:9095';
  const config = resolve(line);
  expect(config.errors).toEqual([]);
  expect(config.settings).toMatchObject({
    clientListeners: [
      { listener: 'external', port: 9094 },
      { listener: 'tls', port: 9095 },
    ],
    clientListenerAddresses: [
      { listener: 'external', address: 'node-1.example.com:31094' },
      { listener: 'tls', address: '[::1]:9095' },
    ],
  });
  expect(printConfig(config)).toMatch(/\nclientListeners = external=9094,tls=9095 +# flag/);
  const fromEnvironment = resolve('', { WALRUS_CLIENT_LISTENERS: 'external=9094' });
  expect(fromEnvironment.settings.clientListeners).toEqual([{ listener: 'external', port: 9094 }]);
  const content = '{"clientListeners": ["external=9094"]}';
  const fromFile = resolveConfig({ argv: [], env: {}, file: { path: 'f', content } });
  expect(fromFile.settings.clientListeners).toEqual([{ listener: 'external', port: 9094 }]);
});

test.each([
  ['--client-listeners 9094', 'it must be such as external=9094'],
  ['--client-listeners a=x', 'the port of listener a must be an integer in 1..65535'],
  ['--client-listeners a=0', 'the port of listener a must be an integer in 1..65535'],
  ['--client-listeners a.b=9094', 'the name of a listener has 1 to 32 letters, digits, - and _'],
  ['--client-listeners a=9094,a=9095', 'a listener is listed twice'],
  [
    '--client-listeners a=9094 --client-listener-addresses a=host',
    'the address of listener a must be host:port',
  ],
  [
    '--client-listener-addresses a=host:1',
    'Invalid clientListenerAddresses "a=host:1": there is no such listener, give --client-listeners a=PORT',
  ],
  ['--client-listeners a=9091', 'Invalid clientListeners "a=9091": the clientPort is the same'],
  [
    '--client-listeners a=9094,b=9094',
    'Invalid clientListeners "b=9094": the port of listener a is the same',
  ],
])('%s is rejected', (line, problem) => {
  expect(problems(line)).toEqual([expect.stringContaining(problem)]);
});
