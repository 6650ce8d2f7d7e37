/** Java and librdkafka connect with the property files of a WalrusUser's Secret. */
import fs from 'node:fs';
import { startCluster } from '../../../cli/dev/index.ts';
import { localCertificate } from '../../../cli/dev/certificate.ts';
import {
  USER_MOUNT_PATH,
  clientProperties,
  isLiteral,
} from '../../../operator/desired/clientProperties.ts';
import { expectEqual } from './site.ts';
import type { Site, Trial } from './site.ts';

const USERS = [
  { name: 'Ann "A" Smith', password: 'a"b\\7 c=#;\'${env:HOME}ü🦭\\' },
  { name: 'lines', password: ' a\r\nb\t ' },
];

async function run(site: Site): Promise<string> {
  const client = localCertificate();
  fs.writeFileSync(site.file('tls.crt'), client.certificate);
  fs.writeFileSync(site.file('tls.key'), client.key);
  const settings = { tlsClientCertificates: 'optional', tlsClientCaFile: site.file('tls.crt') };
  await using cluster = await startCluster({
    tls: true,
    topics: ['orders'],
    users: USERS,
    settings,
  });
  const address = cluster.bootstrapServers;
  const ca = cluster.tls === false ? '' : cluster.tls.ca;
  fs.writeFileSync(site.file('ca.crt'), ca);
  const logins = [...USERS.map(({ name, password }) => ({ username: name, password })), client];
  for (const login of logins) {
    for (const [name, text] of Object.entries(clientProperties({ address, ca }, login)))
      fs.writeFileSync(site.file(name), text.replaceAll(USER_MOUNT_PATH, site.directory));
    const list = `--list --bootstrap-server ${address} --command-config ${site.file('java.properties')}`;
    expectEqual('Java lists the topics', await site.tool('TopicCommand', list), ['orders']);
    if ('password' in login && !isLiteral(login.password)) continue;
    const records = await site.read(address, 'orders', '-F', site.file('librdkafka.properties'));
    expectEqual('kcat reaches the end of the topic', records, []);
  }
  return 'passwords with special characters, and a client certificate';
}

export const USER_SECRET: Trial = { name: 'user-secret', run };
