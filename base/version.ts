/** The version reported to users and peers. `npm version` copies it here from package.json. */
export const SOFTWARE_VERSION = '0.11.0-dev';
