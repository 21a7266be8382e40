/** Subject alternative names, and name constraints that they are inside of, outside of, or close to. */
import { der, hex, NULL, nameOf, objectId } from './encode.ts';

type Names = Readonly<Record<string, Buffer>>;

const texts = (type: string, tag: number, ...values: string[]): Names =>
  Object.fromEntries(values.map((value) => [`${type} '${value}'`, der(tag, value)]));
const addresses = (...values: string[]): Names =>
  Object.fromEntries(values.map((value) => [`IP ${value}`, der(0x87, hex(value.replace('/', '')))]));

const IPV6 = 'fd000000000000000000000000000001';
const directory = { 'directory name': der(0xa4, nameOf(der(0x0c, 'leaf'))) };
const domains = ['db.test', '.db.test', 'a.db.test', 'DB.test', '', 'db.test.', 'db..test', 'd b.test'];

export const namesByType: readonly { readonly names: Names; readonly constraints: Names }[] = [
  {
    names: {
      ...texts('DNS', 0x82, 'db.test', 'a.DB.test', 'mydb.test', '*.db.test', '*a.db.test', 'a_b.db.test'),
      ...texts('DNS', 0x82, 'db.test.', 'a..db.test', '', 'a\0.db.test', '\xe9.db.test'),
      'DNS name in parts': der(0xa2, der(0x16, 'db.test')),
    },
    constraints: texts('DNS', 0x82, ...domains),
  },
  {
    names: addresses('0a010203', '0b000001', IPV6, '00000000000000000000ffff0a010203', '0a0102'),
    constraints: addresses(
      '0a000000/ff000000',
      '0a000000/fe000000',
      '00000000/00000000',
      '0a000003/ff0000ff',
      '0a000000',
      `00000000000000000000ffff0a000000/${'ff'.repeat(13)}000000`,
      `${IPV6}/${'ff'.repeat(8)}${'00'.repeat(8)}`,
    ),
  },
  {
    names: texts(
      'email',
      0x81,
      'a@db.test',
      'A@db.test',
      'a@a.DB.test',
      '"a"@db.test',
      'a..b@db.test',
      'a',
      '\xe9@db.test',
    ),
    constraints: texts('email', 0x81, 'db.test', '.db.test', 'a@db.test', 'a@DB.test', '"a"@db.test', '@db.test', 'a@'),
  },
  {
    names: {
      ...texts('URI', 0x86, 'spiffe://db.test/a', 'https://u@a.db.test:1/?q#f', 'https://other.test', 'urn:db.test'),
      ...texts(
        'URI',
        0x86,
        'https://10.1.2.3',
        'https://[fd00::1]:1',
        'https://db.test.',
        'https://db.test:x',
        'db.test',
      ),
      ...texts(
        'URI',
        0x86,
        'https://db.test/%zz',
        'https://d%62.test',
        'https://db.test\\@other.test',
        'https:db.test',
        ':',
      ),
    },
    constraints: texts('URI', 0x86, 'db.test', '.db.test', '10.1.2.3', 'db..test'),
  },
  {
    names: { ...directory, 'other name': der(0xa0, objectId('1.2.3'), der(0xa0, NULL)) },
    constraints: directory,
  },
];
