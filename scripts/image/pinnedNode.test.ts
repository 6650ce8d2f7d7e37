import { hash } from 'node:crypto';
import fs from 'node:fs';
import { expect, test } from '@jest/globals';
import { NODE_VERSION, checkIntegrity } from './pinnedNode.ts';

test('checkIntegrity() accepts only the bytes that are pinned', () => {
  const pinned = `sha512-${hash('sha512', 'pinned', 'base64')}`;
  expect(() => checkIntegrity(Buffer.from('pinned'), pinned)).not.toThrow();
  expect(() => checkIntegrity(Buffer.from('pinned!'), pinned)).toThrow('is not the pinned one');
  expect(() => checkIntegrity(Buffer.from('pinned'), undefined)).toThrow('is not the pinned one');
});

test('the base image has the pinned version of Node.js', () => {
  const image = /(?<=^ARG NODE_IMAGE=).+/m.exec(fs.readFileSync('Dockerfile', 'utf8'))?.[0];
  expect(image).toContain(`node:${NODE_VERSION}-`);
  const workflow = fs.readFileSync('.github/workflows/release.yml', 'utf8');
  expect(workflow).toContain(`NODE_IMAGE: ${image}@sha256:`);
});
