/** The entry point of the bundled program. The import is dynamic, so that the program's first file already comes from the cache. */
'use strict';
require('./code-cache').useCodeCache(__dirname);
import('../src/main.ts');
