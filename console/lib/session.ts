/** What the console knows about its user and its node. */
import { createContext } from 'react';
import type { Session } from '../../protocol/http/access.ts';
import type { Cluster } from '../../protocol/http/cluster.ts';
import { Store } from './store.ts';

export const SessionContext = createContext<Session | null>(null);

/** Where else to go if this node fails. */
export const knownNodes = new Store<Cluster['nodes']>([]);
