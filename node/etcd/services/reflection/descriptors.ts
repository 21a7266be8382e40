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
type DescriptorSource = { toDescriptor(syntax: string): { file: File[] } };
type File = { name: string; package: string; dependency: string[]; messageType: Message[] };

export function describeProtos(): Descriptors {
  const root = protoRoot();
  // `toDescriptor` is missing from protobufjs's type declarations.
  const { file: files } = (root as unknown as DescriptorSource).toDescriptor('proto3');
  const packages = new Map(packagesBySymbol(root));
  for (const file of files) {
    const usedTypes = new Set<string>();
    for (const message of file.messageType) complete(root, file.package, message, usedTypes);
    const imports = new Set([...usedTypes].map((name) => packages.get(name)!));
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
  const encoded = new Map(files.map((file) => [file.name, [...withImports(file)].map(encode)]));
  const byFile = (name: string): readonly Uint8Array[] | null => encoded.get(name) ?? null;
  return {
    byFile,
    bySymbol: (name) => byFile(fileNameOf(packages.get(name) ?? '')),
  };
}

/** Completes a message descriptor. protobufjs leaves field types relative and omits the imports. */
function complete(root: protobuf.Root, scope: string, message: Message, usedTypes: Set<string>): void {
  const name = `${scope}.${message.name}`;
  const { fields } = root.lookupType(name);
  for (const field of message.field ?? []) {
    if (!field.typeName) continue;
    const full = fields[field.name]!.resolvedType!.fullName;
    field.typeName = full;
    usedTypes.add(full.slice(1));
  }
  for (const nested of message.nestedType ?? []) complete(root, name, nested, usedTypes);
}

/** The package of every symbol. `Root.lookup` must not get a client's text, because it caches each miss forever. */
function* packagesBySymbol(object: protobuf.ReflectionObject, enclosing = ''): Generator<[string, string]> {
  const name = object.fullName.slice(1);
  const packageName = Object.getPrototypeOf(object) === protobuf.Namespace.prototype ? name : enclosing;
  yield [name, packageName];
  const { nestedArray = [], fieldsArray = [], methodsArray = [] } = object as Partial<protobuf.Type & protobuf.Service>;
  for (const child of [...nestedArray, ...fieldsArray, ...methodsArray]) yield* packagesBySymbol(child, packageName);
}

/** The name that protobufjs gives to the file. */
function fileNameOf(packageName: string): string {
  return `${packageName.replaceAll('.', '_')}.proto`;
}
