/** The types of oxlint's rules, which it does not export by name. */
import type { RuleTester } from 'oxlint/plugins-dev';

export type Rule = Parameters<RuleTester['run']>[1];

type Visitor = ReturnType<NonNullable<Rule['create']>>;

/** The type of the syntax that a visitor's method of this name gets. */
export type Syntax<Name extends keyof Visitor> = Parameters<NonNullable<Visitor[Name]>>[0];
