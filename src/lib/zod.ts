/** The build puts all of zod into this file (scripts/build.js). Its hundred files would take a fifth of the start of each command. */
export { z } from 'zod';
