/** What the API server takes as `spec.grants`, and what it refuses. */
const security = { accessControl: 'Enforced' };
const SHOP = { namespace: 'shop', prefixes: ['shop-'] };

function beside(fields: object) {
  return { security, grants: [SHOP, { namespace: 'billing', prefixes: ['billing.'], ...fields }] };
}

export const GRANT_CREATIONS = [
  { spec: beside({ readTopics: ['shop-orders', 'public.*', '*'] }) },
  { spec: beside({ subjectPrefixes: ['com.billing.', 'billing/'] }) },
  { spec: beside({ subjectPrefixes: ['billing/*'] }), refusal: 'must be a prefix that ends with' },
  { spec: { grants: [SHOP] } },
  {
    spec: { security: { accessControl: 'Log' }, grants: [SHOP] },
    refusal: 'grants need security.accessControl',
  },
  { spec: beside({ prefixes: ['shop-eu-'] }), refusal: 'the prefixes of two namespaces' },
  { spec: beside({ prefixes: ['billing'] }), refusal: 'must be a prefix that ends with' },
  { spec: beside({ prefixes: ['billing-*'] }), refusal: 'must be a prefix that ends with' },
  { spec: beside({ readTopics: ['*-orders'] }), refusal: 'must be a topic name such as' },
];
