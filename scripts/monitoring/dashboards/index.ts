/** All dashboards. */
import { OPERATOR } from './operator.ts';
import { OVERVIEW } from './overview.ts';
import type { Dashboard } from './panel.ts';
import { STORAGE } from './storage.ts';
import { TIERING } from './tiering.ts';
import { TOPICS } from './topics.ts';

export const DASHBOARDS: readonly Dashboard[] = [OVERVIEW, TOPICS, STORAGE, TIERING, OPERATOR];
