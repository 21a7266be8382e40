/** Finds the log events in a set of source files, by the syntax of the calls that write them. */
import { type CallExpression, type Node, parseSync, Visitor } from 'oxc-parser';

export type LogEvent = {
  readonly file: string;
  readonly name: string;
  readonly levels: readonly string[];
  readonly fields: readonly string[];
  /** The fixed text of the line, with an ellipsis for each value. */
  readonly message: string | null;
};

export const LEVELS: readonly string[] = ['debug', 'info', 'warn', 'error'];
const EVENT_NAME = /^[a-z][a-z\d]*(?:_[a-z\d]+)*$/;
const MESSAGE_FIELDS = ['message', 'msg', 'why'];

type Source = ReturnType<typeof parse>;
/** A function that passes one of its parameters on as the event, such as `warn(fields, event)`. */
type Wrapper = { readonly name: string; readonly eventAt: number; readonly levels: readonly string[] };

/**
 * Recognizes `log(level, event, fields)` and `write(level, event, fields)`, calls of the functions that wrap those, and
 * warnings that are collected as `{ event, fields }`.
 *
 * @param files the text of each file, by its path
 * @throws Error if the name of an event is computed, so that no event is missed silently
 */
export function findEvents(files: ReadonlyMap<string, string>): LogEvent[] {
  const sources = [...files].map(([file, text]) => parse(file, text));
  const wrappers: Wrapper[] = [];
  const direct = sources.flatMap((source) =>
    source.calls.flatMap((call) => {
      const [level, event, fields] = call.arguments;
      if (event === undefined || !/^(?:log|write)$/.test(nameOf(call.callee))) return [];
      const levels = stringsOf(level, source);
      const names = stringsOf(event, source);
      if (levels.length === 0 && names.length > 0 && nameOf(call.callee) === 'log')
        throw computed(source, call, 'level');
      if (levels.length === 0 || !levels.every((one) => LEVELS.includes(one))) return [];
      if (names.length === 0 && event.type !== 'Identifier') throw computed(source, call, 'name');
      if (names.length === 0) wrappers.push(...wrappersAround(call, nameOf(event), levels, source));
      // If the level and the name depend on the same condition, each name has its own level.
      const isPaired = conditionOf(level, source) !== null && conditionOf(level, source) === conditionOf(event, source);
      return names.map((name, n) => eventOf(source, name, isPaired ? [levels[n]!] : levels, fields));
    }),
  );
  return [
    ...direct,
    ...sources.flatMap((source) => [...wrappedEvents(source, wrappers), ...collectedWarnings(source)]),
  ];
}

function parse(file: string, text: string) {
  const calls: CallExpression[] = [];
  const objects: Node[] = [];
  const definitions: { readonly name: string; readonly value: Node }[] = [];
  new Visitor({
    CallExpression: (call) => void calls.push(call),
    ObjectExpression: (object) => void objects.push(object),
    VariableDeclarator: ({ id, init }) => void (init && definitions.push({ name: nameOf(id), value: init })),
    Property: ({ key, value }) => void definitions.push({ name: nameOf(key), value }),
    MethodDefinition: ({ key, value }) => void definitions.push({ name: nameOf(key), value }),
    FunctionDeclaration: (value) => void definitions.push({ name: value.id?.name ?? '', value }),
  }).visit(parseSync(file, text).program);
  return { file, text, calls, objects, definitions };
}

function wrappersAround(call: Node, parameter: string, levels: readonly string[], source: Source): Wrapper[] {
  return source.definitions.flatMap(({ name, value }) => {
    const isAround = 'params' in value && value.start <= call.start && call.end <= value.end;
    const eventAt = isAround && Array.isArray(value.params) ? value.params.map(nameOf).indexOf(parameter) : -1;
    return eventAt < 0 ? [] : [{ name, eventAt, levels }];
  });
}

function wrappedEvents(source: Source, wrappers: readonly Wrapper[]): LogEvent[] {
  return source.calls.flatMap(({ callee, arguments: given }) =>
    wrappers
      .filter(({ name }) => name === nameOf(callee))
      .flatMap(({ eventAt, levels }) =>
        stringsOf(given[eventAt], source)
          .filter((name) => EVENT_NAME.test(name))
          .map((name) => eventOf(source, name, levels, given[eventAt === 0 ? 1 : 0])),
      ),
  );
}

function collectedWarnings(source: Source): LogEvent[] {
  return source.objects.flatMap((object) => {
    const properties = propertiesOf(object, source);
    const names = properties.has('fields') ? stringsOf(properties.get('event'), source) : [];
    return names.map((name) => eventOf(source, name, ['warn'], properties.get('fields')));
  });
}

function eventOf(source: Source, name: string, levels: readonly string[], fields: Node | undefined): LogEvent {
  const properties = propertiesOf(fields, source);
  const texts = MESSAGE_FIELDS.map((field) => textOf(resolved(properties.get(field), source)));
  const message = texts.find((text) => /[a-z]+ [a-z]+ [a-z]/.test(text)) ?? null;
  return { file: source.file, name, levels, fields: [...properties.keys()], message };
}

/** Follows a name to its closest earlier definition in the file. */
function resolved(node: Node | undefined, source: Source): Node | undefined {
  if (node?.type !== 'Identifier') return node;
  const earlier = source.definitions.filter(({ name, value }) => name === node.name && value.end <= node.start);
  return earlier.findLast(({ value }) => value.type !== 'Identifier')?.value;
}

function stringsOf(given: Node | undefined, source: Source): string[] {
  const node = resolved(given, source);
  if (node?.type === 'Literal' && typeof node.value === 'string') return [node.value];
  if (node?.type !== 'ConditionalExpression') return [];
  const branches = [node.consequent, node.alternate].map((branch) => stringsOf(branch, source));
  return branches.some(({ length }) => length === 0) ? [] : branches.flat();
}

function conditionOf(node: Node | undefined, { text }: Source): string | null {
  return node?.type === 'ConditionalExpression' ? text.slice(node.test.start, node.test.end) : null;
}

function propertiesOf(given: Node | undefined, source: Source): Map<string, Node> {
  const node = resolved(given, source);
  return new Map(
    (node?.type === 'ObjectExpression' ? node.properties : []).flatMap((property) =>
      property.type === 'Property'
        ? [[nameOf(property.key), property.value]]
        : [...propertiesOf(property.argument, source)],
    ),
  );
}

function textOf(node: Node | undefined): string {
  if (node?.type === 'TemplateLiteral') return node.quasis.map(({ value }) => value.cooked).join('…');
  return node?.type === 'Literal' ? String(node.value) : '';
}

function nameOf(node: Node): string {
  if (node.type === 'MemberExpression') return nameOf(node.property);
  return node.type === 'Identifier' || node.type === 'PrivateIdentifier' ? node.name : '';
}

function computed({ file, text }: Source, call: Node, part: 'level' | 'name'): Error {
  const line = text.slice(0, call.start).split('\n').length;
  return new Error(
    `${file}:${line}: the ${part} of this log event is computed: use a literal, or a choice between literals`,
  );
}
