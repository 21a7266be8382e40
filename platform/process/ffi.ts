/** Loads `node:ffi` and suppresses its ExperimentalWarning, which would be the only log line that is not JSON. */
export function loadFfi(): typeof import('node:ffi') {
  const original = Object.getOwnPropertyDescriptor(process, 'emitWarning')!;
  process.emitWarning = () => {};
  try {
    return process.getBuiltinModule('node:ffi') as typeof import('node:ffi');
  } finally {
    Object.defineProperty(process, 'emitWarning', original);
  }
}
