/**
 * Validates names and peer addresses before they enter the membership, where every member would store and dial them
 * indefinitely.
 */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { parseAddress } from '../../transport/address.ts';

const NAME = /^[\w.-]{1,253}$/;
const ETCD_NAME = /^\P{Cc}{1,253}$/u;

type Addressed = { readonly name: string; readonly peerAddress: string };

/**
 * @param isEtcdCluster whether the cluster was bootstrapped with etcd's flags or imported. etcd accepts any name.
 * @throws RequestError invalid_request
 */
export function assertValidName(name: string, isEtcdCluster: boolean = false): void {
  if (isEtcdCluster && !ETCD_NAME.test(name))
    throw invalid(`${JSON.stringify(name)} is not a valid member name: give --name 1 to 253 printable characters`);
  if (!isEtcdCluster && !NAME.test(name))
    throw invalid(`"${name}" is not a valid member name: use 1 to 253 letters, digits, ".", "_" and "-"`);
}

/** @throws RequestError invalid_request */
export function assertValidPeerAddress(peerAddress: string): void {
  const isUnixSocket = /^\/[^/]/.test(peerAddress);
  try {
    if (!isUnixSocket) parseAddress(peerAddress);
  } catch (error) {
    throw invalid(`peer address ${(error as Error).message}`);
  }
}

/**
 * Checks that the names and addresses of the initial members are valid and unique. Members that are added later are
 * checked against the membership, but nothing else compares the initial members with each other.
 *
 * @throws RequestError `invalid_request`
 */
export function assertValidInitialMembers(
  initialMembers: readonly (Addressed & {
    readonly id: number;
    readonly incarnation: string;
    readonly etcdId?: string;
  })[],
): void {
  for (const { name, peerAddress, etcdId } of initialMembers) {
    assertValidName(name, etcdId !== undefined);
    assertValidPeerAddress(peerAddress);
  }
  for (const field of ['id', 'name', 'peerAddress', 'incarnation'] as const) {
    const values = initialMembers.map((initialMember) => initialMember[field]);
    // Members that have not started yet all have an empty incarnation (the random ID of a data directory).
    const twice = values.find((value, at) => value !== '' && values.indexOf(value) !== at);
    if (twice !== undefined) throw invalid(`two initial members have the ${WORDS[field]} ${twice}`);
  }
}

const WORDS = { id: 'id', name: 'name', peerAddress: 'peer address', incarnation: 'incarnation' } as const;

function invalid(message: string): RequestError {
  return new RequestError('invalid_request', message);
}
