/** The request and result types of the group coordinator. */
export type * from './classic/messages.ts';
export type * from './group.ts';
