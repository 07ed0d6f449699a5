/** Types for the part of the package that Synod uses. Version 1.6 ships its own types, but crashes Node 20. */
declare module 'fs-native-extensions' {
  /** Locks a file until it is closed. It must be open for writing (reading, if `shared`). @returns false if already locked */
  export function tryLock(file: number, options?: { readonly shared: boolean }): boolean;
}
