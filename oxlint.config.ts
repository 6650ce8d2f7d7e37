/**
 * The linter's rules: typescript-eslint's `strictTypeChecked`, and ours. Those, and the two that
 * oxlint lacks, are in scripts/lint.
 */
import { defineConfig } from 'oxlint';
import type { DummyRuleMap } from 'oxlint';

const CODE_LINES = { skipBlankLines: true, skipComments: true };

const SIZE: DummyRuleMap = {
  'max-lines': ['error', { max: 400, ...CODE_LINES }],
  'max-lines-per-function': ['error', { max: 70, ...CODE_LINES }],
  'max-params': ['error', 4],
  'max-depth': ['error', 3],
  // A flat switch counts once, however many cases it has.
  complexity: ['error', { max: 12, variant: 'modified' }],
};

const WITHOUT_TYPES: DummyRuleMap = {
  'func-style': ['error', 'declaration', { allowArrowFunctions: true }],
  eqeqeq: 'error',
  'no-array-constructor': 'error',
  'no-unused-expressions': 'error',
  'no-unused-vars': 'error',
  'no-useless-constructor': 'error',
  'no-var': 'error',
  'prefer-const': 'error',
  'prefer-rest-params': 'error',
  'prefer-spread': 'error',
  'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
  'typescript/explicit-module-boundary-types': 'error',
  'typescript/no-duplicate-enum-values': 'error',
  'typescript/no-dynamic-delete': 'error',
  'typescript/no-empty-object-type': 'error',
  'typescript/no-explicit-any': 'error',
  'typescript/no-extra-non-null-assertion': 'error',
  'typescript/no-extraneous-class': 'error',
  'typescript/no-invalid-void-type': 'error',
  'typescript/no-misused-new': 'error',
  'typescript/no-namespace': 'error',
  'typescript/no-non-null-asserted-nullish-coalescing': 'error',
  'typescript/no-non-null-asserted-optional-chain': 'error',
  'typescript/no-non-null-assertion': 'error',
  'typescript/no-require-imports': 'error',
  'typescript/no-this-alias': 'error',
  'typescript/no-unnecessary-type-constraint': 'error',
  'typescript/no-unsafe-declaration-merging': 'error',
  'typescript/no-unsafe-function-type': 'error',
  'typescript/no-wrapper-object-types': 'error',
  'typescript/prefer-as-const': 'error',
  'typescript/prefer-namespace-keyword': 'error',
  'typescript/triple-slash-reference': 'error',
  'typescript/unified-signatures': 'error',
  'walrus/no-compressed-syntax': 'error',
  'walrus/no-unused-destructured': 'error',
};

const WITH_TYPES: DummyRuleMap = {
  'typescript/await-thenable': 'error',
  'typescript/no-array-delete': 'error',
  'typescript/no-base-to-string': 'error',
  'typescript/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
  'typescript/no-deprecated': 'error',
  'typescript/no-duplicate-type-constituents': 'error',
  'typescript/no-floating-promises': 'error',
  'typescript/no-for-in-array': 'error',
  'typescript/no-generated-empty-object-type': 'error',
  'typescript/no-implied-eval': 'error',
  'typescript/no-meaningless-void-operator': 'error',
  'typescript/no-misused-promises': 'error',
  'typescript/no-misused-spread': 'error',
  'typescript/no-mixed-enums': 'error',
  'typescript/no-redundant-type-constituents': 'error',
  'typescript/no-unnecessary-boolean-literal-compare': 'error',
  'typescript/no-unnecessary-condition': ['error', { allowConstantLoopConditions: true }],
  'typescript/no-unnecessary-template-expression': 'error',
  'typescript/no-unnecessary-type-annotations': 'error',
  'typescript/no-unnecessary-type-arguments': 'error',
  'typescript/no-unnecessary-type-assertion': 'error',
  'typescript/no-unnecessary-type-conversion': 'error',
  'typescript/no-unnecessary-type-parameters': 'error',
  'typescript/no-unsafe-argument': 'error',
  'typescript/no-unsafe-assignment': 'error',
  'typescript/no-unsafe-call': 'error',
  'typescript/no-unsafe-class-instance-assignment': 'error',
  'typescript/no-unsafe-enum-assignment': 'error',
  'typescript/no-unsafe-enum-comparison': 'error',
  'typescript/no-unsafe-member-access': 'error',
  'typescript/no-unsafe-never': 'error',
  'typescript/no-unsafe-return': 'error',
  'typescript/no-unsafe-unary-minus': 'error',
  'typescript/no-useless-default-assignment': 'error',
  'typescript/only-throw-error': 'error',
  'typescript/prefer-promise-reject-errors': 'error',
  'typescript/prefer-reduce-type-parameter': 'error',
  'typescript/prefer-return-this-type': 'error',
  'typescript/related-getter-setter-pairs': 'error',
  'typescript/require-await': 'error',
  'typescript/restrict-comparison-operands': 'error',
  'typescript/restrict-plus-operands': [
    'error',
    {
      allowAny: false,
      allowBoolean: false,
      allowNullish: false,
      allowNumberAndString: false,
      allowRegExp: false,
    },
  ],
  'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
  'typescript/return-await': ['error', 'error-handling-correctness-only'],
  'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
  'typescript/unbound-method': 'error',
  'typescript/use-unknown-in-catch-callback-variable': 'error',
  'walrus/no-unsafe-in': 'error',
};

/** Names that bring time, randomness or the outside into code that must be deterministic. */
const AMBIENT = [
  'process',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'performance',
  'console',
];

const DETERMINISTIC: DummyRuleMap = {
  'no-restricted-globals': [
    'error',
    ...AMBIENT.map((name) => ({ name, message: 'Inject it: see base/.' })),
  ],
  'no-restricted-properties': [
    'error',
    { object: 'Math', property: 'random', message: 'Inject a Random.' },
    { object: 'Date', property: 'now', message: 'Inject a Clock.' },
    { object: 'crypto', property: 'randomUUID', message: 'Inject a Random.' },
  ],
  'walrus/no-current-date': 'error',
};

export default defineConfig({
  ignorePatterns: ['dist/**', '**/*.cjs'],
  plugins: ['typescript'],
  jsPlugins: ['./scripts/lint/plugin.ts'],
  categories: { correctness: 'off' },
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  rules: { ...SIZE, ...WITHOUT_TYPES },
  overrides: [
    { files: ['**/*.{ts,tsx}'], rules: WITH_TYPES },
    {
      files: ['{base,protocol,doctor,node,client,mirror}/**/*.ts'],
      excludeFiles: [
        'node/io/**',
        'node/main.ts',
        '**/*.test.ts',
        '**/testing/**',
        'client/io/**',
        'mirror/io/**',
        'node/sim/main.ts',
      ],
      rules: DETERMINISTIC,
    },
    {
      files: ['**/*.test.ts', '**/*.e2e.ts', '**/*.browser.ts', '**/testing/**/*.ts'],
      rules: {
        'max-lines-per-function': 'off',
        'max-lines': ['error', { max: 800, ...CODE_LINES }],
        'typescript/explicit-module-boundary-types': 'off',
        'typescript/no-non-null-assertion': 'off',
      },
    },
    {
      // Wiring, tables and flat switches are as long as the list of their parts.
      files: [
        'cli/commands.ts',
        'e2e/monitoring/clusterAlertCases.ts',
        'node/sim/run.ts',
        'node/state/apply.ts',
        'operator/desired/clusterAlertRules.ts',
      ],
      rules: { 'max-lines': 'off', 'max-lines-per-function': 'off' },
    },
    {
      // Spreads group the bytes of a WebAssembly instruction.
      files: ['base/binary/crcFolding.ts'],
      rules: { 'walrus/no-compressed-syntax': 'off' },
    },
    {
      files: ['console/**/*.{ts,tsx}'],
      plugins: ['react'],
      rules: { 'react/rules-of-hooks': 'error', 'react/exhaustive-deps': 'error' },
    },
    {
      // Plain JavaScript cannot have type annotations.
      files: ['**/*.mjs'],
      rules: { 'typescript/explicit-module-boundary-types': 'off' },
    },
  ],
});
