/** Builds the file descriptors for server reflection from the .proto files, one file per package. */

import protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor.js';
import { protoRoot } from '../../proto/reflected.ts';

export type Descriptors = {
  /** Returns the named file followed by its imports, or null if it does not exist. */
  byFile(name: string): readonly Uint8Array[] | null;
  /** Returns the file that declares a service, method, message, enum or field, followed by its imports. */
  bySymbol(name: string): readonly Uint8Array[] | null;
};

type Field = { name: string; typeName?: string };
type Message = { name: string; field?: Field[]; nestedType?: Message[] };
type Describing = { toDescriptor(syntax: string): { file: File[] } };
type File = { name: string; package: string; dependency: string[]; messageType: Message[] };

export function describeProtos(): Descriptors {
  const root = protoRoot();
  // `toDescriptor` is missing from protobufjs's type declarations.
  const { file: files } = (root as unknown as Describing).toDescriptor('proto3');
  for (const file of files) {
    const imports = new Set<string>();
    for (const message of file.messageType) complete(root, file.package, message, imports);
    file.dependency = [...imports].filter((name) => name !== file.package).map(fileNameOf);
  }
  const byName = new Map(files.map((file) => [file.name, file]));
  const withImports = (file: File, seen = new Set<File>()): Set<File> => {
    seen.add(file);
    for (const name of file.dependency) {
      const imported = byName.get(name)!;
      if (!seen.has(imported)) withImports(imported, seen);
    }
    return seen;
  };
  const encode = (file: File): Uint8Array => descriptor.FileDescriptorProto.encode(file as never).finish();
  const byFile = (name: string): readonly Uint8Array[] | null => {
    const file = byName.get(name);
    return file === undefined ? null : [...withImports(file)].map(encode);
  };
  return {
    byFile,
    bySymbol: (name) => {
      const packageName = packageOf(root, name);
      return packageName === null ? null : byFile(fileNameOf(packageName));
    },
  };
}

/** Completes a message descriptor. protobufjs leaves field types relative and omits the imports. */
function complete(root: protobuf.Root, scope: string, message: Message, imports: Set<string>): void {
  const name = `${scope}.${message.name}`;
  const { fields } = root.lookupType(name);
  for (const field of message.field ?? []) {
    if (!field.typeName) continue;
    const full = fields[field.name]!.resolvedType!.fullName;
    field.typeName = full;
    imports.add(packageOf(root, full.slice(1))!);
  }
  for (const nested of message.nestedType ?? []) complete(root, name, nested, imports);
}

/**
 * Returns the package of a symbol: the longest enclosing namespace that is not a type. Returns null for an unknown
 * symbol.
 */
function packageOf(root: protobuf.Root, name: string): string | null {
  let found = root.lookup(name);
  if (found === null) {
    // A method or a field belongs to the package of the type that declares it.
    const [parent, last] = [name.slice(0, name.lastIndexOf('.')), name.slice(name.lastIndexOf('.') + 1)];
    const holder = root.lookup(parent) as { methods?: object; fields?: object } & protobuf.ReflectionObject;
    if (holder === null || !(last in { ...holder.methods, ...holder.fields })) return null;
    found = holder;
  }
  if (found.fullName.slice(1) !== name && found.fullName.slice(1) !== name.slice(0, name.lastIndexOf('.'))) return null;
  let at: protobuf.ReflectionObject | null = found;
  while (at !== null && Object.getPrototypeOf(at) !== protobuf.Namespace.prototype) at = at.parent;
  return at === null || at.fullName === '' ? null : at.fullName.slice(1);
}

/** The name that protobufjs gives to the file. */
function fileNameOf(packageName: string): string {
  return `${packageName.replaceAll('.', '_')}.proto`;
}
