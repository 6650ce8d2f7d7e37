import { expect, test } from '@jest/globals';
import { Registry } from 'prom-client';
import { SILENT } from '../../../base/log.ts';
import { SETTINGS } from '../../config/settings.ts';
import type { NodeSettings } from '../../config/settings.ts';
import { startHttpServer } from '../httpServer.ts';
import { webRoutes } from './webRoutes.ts';

test('by default, neither the API nor the console is served', async () => {
  const settings = Object.fromEntries(
    Object.entries(SETTINGS).map(([name, setting]) => [name, setting.default]),
  ) as NodeSettings;
  const check = () => ({ isOk: true, reasons: [] });
  const server = await startHttpServer({
    host: '127.0.0.1',
    port: 0,
    health: { live: check, ready: check },
    registry: new Registry(),
    logger: SILENT,
    routes: webRoutes(settings, () => null),
  });
  try {
    for (const path of ['/api/v1/topics', '/console/']) {
      const response = await fetch(`http://127.0.0.1:${server.port}${path}`);
      expect([response.status, await response.text()]).toEqual([
        404,
        expect.stringContaining('--http-api'),
      ]);
    }
  } finally {
    await server.close();
  }
});
