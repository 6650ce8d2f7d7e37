import { expect, test } from '@jest/globals';
import { OBJECT_STORE } from './tiering.ts';

test('a mistyped URL is not taken for a directory', () => {
  const valid = ['', 's3://b', 's3://b/p', 's3', 's3/b', './s3:b', '/mnt/s3//b'];
  const mistyped = ['s3//b/p', 's3:b', 's3:/b', 'S3://b', 's3;//b', 's3:\\\\b', 'gs://b'];
  const accepted = [...valid, ...mistyped].filter(
    (each) => OBJECT_STORE.objectStore.parse([each]).ok,
  );
  expect(accepted).toEqual(valid);
});
