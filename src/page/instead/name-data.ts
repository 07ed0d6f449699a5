/** Instead of generated/name-data.ts. Servers judge names; the page only compares them, and takes any character for that. */
export const READ = '0-10ffff';
export const SCRIPTS = {};
export const [COMMON, ZEROS, LOOKS, LOOKS_AS_SHOWN] = ['', '', '', ''];
