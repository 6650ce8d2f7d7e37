/** SQLite as a spool: WAL mode, prepared statements, and one transaction per turn. */
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { assertDefined } from '../../base/assert.ts';
import { COMMIT_RECORDS, TOPIC_COUNT, type Spool } from './work.ts';

export async function openSqlite(directory: string, isSynced: boolean): Promise<Spool> {
  const { DatabaseSync } = await import('node:sqlite');
  const db = new DatabaseSync(path.join(directory, 'spool.db'));
  db.exec(`
    PRAGMA page_size = ${isSynced ? 4096 : 16_384}; PRAGMA locking_mode = EXCLUSIVE;
    PRAGMA journal_mode = WAL; PRAGMA synchronous = ${isSynced ? 'FULL' : 'OFF'};
    PRAGMA cache_size = -65536; PRAGMA mmap_size = 1073741824;
    CREATE TABLE cursors (topic INTEGER PRIMARY KEY, last INTEGER)`);
  const tables = Array.from({ length: TOPIC_COUNT }, (_, index) => {
    const name = `t${index}`;
    db.exec(`CREATE TABLE ${name} (id INTEGER PRIMARY KEY, value BLOB)`);
    const insert = db.prepare(`INSERT INTO ${name} (value) VALUES (?)`);
    const select = db.prepare(
      `SELECT * FROM ${name} WHERE id > ? ORDER BY id LIMIT ${COMMIT_RECORDS}`,
    );
    return { name, insert, select, lastId: 0 };
  });
  const at = (index: number): (typeof tables)[number] =>
    assertDefined(tables[index], 'The table exists');
  const begin = db.prepare('BEGIN');
  const commit = db.prepare('COMMIT');
  const setCursor = db.prepare('REPLACE INTO cursors VALUES (?, ?)');
  let turn: Promise<void> | null = null;
  const transact = async (): Promise<void> => {
    begin.run();
    await setImmediate();
    turn = null;
    commit.run();
  };
  return {
    append(topic, value) {
      turn ??= transact();
      at(topic).insert.run(value);
      return turn;
    },
    read(topic) {
      const table = at(topic);
      const rows = table.select.all(table.lastId) as { id: number; value: Uint8Array }[];
      table.lastId = rows.at(-1)?.id ?? table.lastId;
      return rows;
    },
    commit: (topic) => Promise.resolve(void setCursor.run(topic, at(topic).lastId)),
    clear() {
      for (const { name } of tables) db.exec(`DELETE FROM ${name}`);
      return Promise.resolve();
    },
    close() {
      db.close();
      return Promise.resolve();
    },
  };
}
