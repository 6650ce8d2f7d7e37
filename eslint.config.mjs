// The two rules of typescript-eslint's `strictTypeChecked` that oxlint lacks (oxlint.config.ts).
import fs from 'node:fs';
import ts from 'typescript';
import tseslint from 'typescript-eslint';

/** Finds the operator `in`, or a destructuring pattern whose type is more than a name. */
function hasCheckedSyntax(node) {
  if (node.kind === ts.SyntaxKind.InKeyword) return true;
  const { name, type } = node;
  const isTypedPattern = type && name && ts.isBindingPattern(name);
  if (isTypedPattern && (!ts.isTypeReferenceNode(type) || type.typeArguments)) return true;
  return ts.forEachChild(node, hasCheckedSyntax);
}

/** Most files have nothing that these rules look at, and ESLint would take minutes to see that. */
function isChecked(file) {
  if (!/\.tsx?$/.test(file)) return false;
  const text = fs.readFileSync(file, 'utf8');
  return hasCheckedSyntax(ts.createSourceFile(file, text, ts.ScriptTarget.Latest)) === true;
}

export default [
  { ignores: ['dist/**', '**/*.{js,cjs,mjs}'] },
  {
    files: [isChecked],
    plugins: { '@typescript-eslint': tseslint.plugin },
    languageOptions: {
      parser: tseslint.parser,
      parserOptions: { project: ['tsconfig.json', 'console/tsconfig.json'] },
    },
    rules: {
      '@typescript-eslint/no-unsafe-in': 'error',
      '@typescript-eslint/no-unused-destructure-type-properties': 'error',
    },
  },
];
