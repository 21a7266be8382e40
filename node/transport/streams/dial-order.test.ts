import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterFailure, type DialOrder, dialOrderOf, takeAddress, withAdvertised } from './dial-order.ts';

const listing = (address: string, ...otherAddresses: string[]): DialOrder =>
  dialOrderOf({ id: 2, incarnation: 'incarnation-2', address, otherAddresses });

/** The addresses of six attempts, all of which fail unless they use `working`. */
function attemptsOf(first: DialOrder, working?: string): string {
  let order = first;
  return Array.from({ length: 6 }, () => {
    const [address, later] = takeAddress(order);
    order = address === working ? later : afterFailure(later, address);
    return address;
  }).join(' ');
}

test('listed addresses take turns until one works', () => {
  assert.equal(attemptsOf(listing('a:1', 'b:1', 'c:1')), 'a:1 b:1 c:1 a:1 b:1 c:1');
  assert.equal(attemptsOf(listing('a:1', 'b:1', 'c:1'), 'b:1'), 'a:1 b:1 b:1 b:1 b:1 b:1');
});

test('an advertised address that is not listed gets every second attempt', () => {
  assert.equal(attemptsOf(withAdvertised(listing('a:1', 'b:1'), 'x:1')), 'a:1 x:1 b:1 x:1 a:1 x:1');
});

test('an unlisted address is forgotten once the peer advertises a listed one', () => {
  const order = withAdvertised(withAdvertised(listing('a:1', 'b:1'), 'x:1'), 'b:1');
  assert.equal(attemptsOf(order), 'a:1 b:1 a:1 b:1 a:1 b:1');
});
