/** The part of the package that is used here. Its version 1.6 has types, and crashes Node 20. */
declare module 'fs-native-extensions' {
  /** Locks a file that is open for writing (if `shared`: for reading) until it is closed. @returns false if somebody else has locked it */
  export function tryLock(file: number, options?: { readonly shared: boolean }): boolean;
}
