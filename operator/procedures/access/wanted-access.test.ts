import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { RaftClusterSpecInput } from '../../api/spec.ts';
import { decide } from '../../decide/decide.ts';
import { instanceOf, ledInstances, settledOf, votersSet } from '../../observe/testing/healthy.ts';
import type { AccessView, AdmittedClients, OtherPolicy, PodView, PoliciesView } from '../../observe/types.ts';
import { statusOf } from '../../status/status-of.ts';
import { type ClusterView, viewOf } from '../../view/cluster-view.ts';
import { accessRestricted } from './status.ts';
import { chooseDefaultAccess, listPopulatedSets } from './wanted-access.ts';

type Checks = Pick<PodView, 'requiresAuth' | 'requiresCertificates'>;

type Scene = Partial<Omit<AccessView, 'policies'> & PoliciesView> & {
  readonly spec?: RaftClusterSpecInput;
  /** What the members report; null if none responds. */
  readonly reports?: Partial<ApiStatus> | null;
  readonly hasFormed?: boolean;
  /** The checks with which the pods, and the StatefulSet's future pods, start. */
  readonly pods?: Checks;
  readonly set?: Checks;
};

const ON = { auth_enabled: true };
const STANDBY = { auth_enabled: false, following: 'aa' };
const BOTH = ['Voters', 'Readers'];
const balancer = { services: { client: { type: 'LoadBalancer' } } } as const;
const certificates = { tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } } } as const;
const certified = { pods: { requiresCertificates: true }, set: { requiresCertificates: true } } as const;
const strict = { pods: { requiresAuth: true }, set: { requiresAuth: true } } as const;
const declared = { networkPolicy: { clientsFrom: [] } };

function other(admits: AdmittedClients, selects: Partial<OtherPolicy['selects']> = {}): OtherPolicy {
  return { name: 'theirs', podSelector: {}, selects: { Voters: 'All', Readers: 'All', ...selects }, admits };
}

function viewIn({ spec = {}, reports = { auth_enabled: false }, hasFormed = true, ...access }: Scene): ClusterView {
  const { raftUser = null, isExposed = false, pods, set, ...given } = access;
  const policies = { hasDefault: false, hasDeclared: false, others: [], ...given };
  const instances = ledInstances().map(({ report, ...instance }) => ({
    ...instance,
    pod: { ...instance.pod!, ...pods },
    report: reports && report?.kind === 'Responded' ? { ...report, status: { ...report.status, ...reports } } : null,
  }));
  const sets = { Voters: { ...votersSet, ...set }, Readers: null };
  return viewOf(settledOf(spec, { hasFormed }, { instances, sets, access: { raftUser, isExposed, policies } }));
}

function check<T>(read: (view: ClusterView) => T, cases: readonly (readonly [Scene, T])[]): void {
  for (const [scene, expected] of cases) assert.deepEqual(read(viewIn(scene)), expected, JSON.stringify(scene));
}

test('a RaftUser or an external Service turns authentication on, and the cluster is not Ready until then', () => {
  const read = (view: ClusterView) => {
    const decision = decide(view);
    const isPending = statusOf(view, decision, view.status).conditions![0]!.reason === 'EnablingAuthentication';
    assert.equal(isPending, decision.action?.kind === 'SetAuthentication');
    return isPending ? decision.plan.reason.split(',')[0] : null;
  };
  check(read, [
    [{}, null],
    [{ reports: ON }, null],
    [{ raftUser: 'apps/orders' }, 'RaftUser apps/orders declares permissions'],
    [{ raftUser: 'apps/orders', spec: certificates }, 'RaftUser apps/orders declares permissions'],
    [{ raftUser: 'apps/orders', reports: STANDBY }, null],
    [{ spec: balancer }, 'spec.services.client.type is LoadBalancer'],
    [{ spec: { ...balancer, ...declared }, isExposed: true }, 'spec.services.client.type is LoadBalancer'],
    [{ spec: { ...balancer, ...certificates } }, null],
    [{ spec: { ...balancer, authentication: 'Disabled' }, raftUser: 'apps/orders' }, null],
  ]);
});

test('a new external Service waits for authentication, and an existing one is never downgraded', () => {
  const follow = { bootstrap: { follow: { endpoints: ['http://source:2379'] } } };
  check(
    (view) => decide(view).desired.withholdsExternalService,
    [
      [{ spec: balancer }, true],
      [{ spec: balancer, reports: null }, true],
      [{ spec: balancer, reports: ON }, false],
      [{ spec: balancer, isExposed: true }, false],
      [{ spec: balancer, reports: STANDBY }, false],
      [{ spec: { ...balancer, ...follow }, reports: null, hasFormed: false }, false],
      [{ spec: { ...balancer, ...follow }, reports: null }, true],
      [{ spec: balancer, reports: null, hasFormed: false }, true],
      [{ spec: balancer, reports: null, ...strict }, true],
      [{ spec: balancer, ...certified }, true],
      [{ spec: { ...balancer, ...certificates }, ...certified }, false],
      [{ spec: { ...balancer, ...certificates }, set: certified.set }, true],
      // A failed trial would return to a template without the check.
      [{ spec: { ...balancer, ...certificates }, pods: certified.pods }, true],
      [{ spec: { ...balancer, authentication: 'Enabled' }, set: strict.set }, true],
      [{ spec: { ...balancer, authentication: 'Enabled' }, reports: ON }, false],
      [{ spec: { ...balancer, authentication: 'Enabled' }, reports: null, ...strict }, false],
      [{ spec: { ...balancer, authentication: 'Disabled' } }, false],
    ],
  );
});

test('the default policy exists while anonymous clients can read, and nothing else restricts them', () => {
  check<readonly string[]>(
    (view) => decide(view).desired.defaultAccess,
    [
      [{}, BOTH],
      [{ reports: STANDBY }, BOTH],
      [{ reports: null, hasFormed: false }, BOTH],
      [{ reports: ON, hasDefault: true }, []],
      [{ spec: certificates, ...certified }, []],
      [{ spec: certificates, hasDefault: true }, BOTH],
      // Without a leader, only the spec changes anything.
      [{ reports: null }, []],
      [{ reports: null, hasDefault: true }, BOTH],
      [{ reports: null, hasDefault: true, spec: { authentication: 'Disabled' } }, []],
      // No gap opens between the policy and its successor or predecessor.
      [{ spec: { authentication: 'Enabled' } }, []],
      [{ spec: { authentication: 'Enabled' }, hasDefault: true }, BOTH],
      [{ spec: declared }, []],
      [{ spec: declared, hasDefault: true }, BOTH],
      [{ spec: declared, hasDefault: true, hasDeclared: true }, []],
      [{ spec: { ...declared, authentication: 'Disabled' } }, []],
      [{ spec: { ...declared, authentication: 'Disabled' }, hasDefault: true }, BOTH],
      [{ spec: { ...declared, authentication: 'Disabled' }, hasDefault: true, hasDeclared: true }, []],
      [{ hasDeclared: true }, BOTH],
      // It never widens another policy.
      [{ others: [other('None', { Readers: 'None' })], hasDefault: true }, []],
      [{ others: [other('None', { Readers: 'None' })], spec: { readReplicas: 1 } }, ['Readers']],
      [{ others: [other('None', { Voters: 'None' })] }, ['Voters']],
    ],
  );
});

test('the status says who can connect', () => {
  const read = (view: ClusterView): string => {
    const { status, reason } = accessRestricted({ view });
    return `${status} ${reason}`;
  };
  check(read, [
    [{ reports: ON }, 'True Authentication'],
    [{ spec: certificates, ...certified }, 'True ClientCertificates'],
    [{ spec: { ...certificates, authentication: 'Disabled' } }, 'False Open'],
    [{ hasDefault: true }, 'True SameNamespace'],
    [{ hasDeclared: true }, 'True NetworkPolicy'],
    [{ others: [other('None')] }, 'True OtherNetworkPolicy'],
    [{ others: [other('None'), other('SameNamespace')] }, 'True OtherNetworkPolicy'],
    [{ others: [other('Outsiders')] }, 'Unknown OtherNetworkPolicy'],
    [{ others: [other('None', { Voters: 'Some' })] }, 'Unknown OtherNetworkPolicy'],
    [{ others: [other('None', { Readers: 'None' })], spec: { readReplicas: 1 } }, 'False Open'],
    [
      { others: [other('None', { Readers: 'None' })], spec: { readReplicas: 1 }, hasDefault: true },
      'True SameNamespace',
    ],
    [{ others: [other('None', { Voters: 'Some' })], hasDefault: true }, 'Unknown OtherNetworkPolicy'],
    [{ others: [other('Everyone', { Voters: 'None' })], hasDefault: true }, 'True SameNamespace'],
    [{ others: [other('Everyone')] }, 'False Open'],
    [{ others: [other('Everyone')], reports: ON }, 'True Authentication'],
    [{ others: [other('Everyone')], reports: null }, 'Unknown NoLeader'],
    [{ others: [other('Everyone')], hasDeclared: true }, 'False Open'],
    [{ others: [other('None')], hasDeclared: true }, 'True NetworkPolicy'],
    [{ others: [other('SameNamespace')], hasDeclared: true }, 'True OtherNetworkPolicy'],
    [{ spec: { networkPolicy: { clientsFrom: [{ namespaceSelector: {} }] } }, hasDeclared: true }, 'False Open'],
    [{ spec: declared }, 'False Open'],
    [{ reports: null }, 'Unknown NoLeader'],
  ]);
});

test('the status names the policy that decides, and the clients that it admits', () => {
  const only = (clients: string, policy: string) =>
    `Only ${clients} can connect, if the network plugin enforces NetworkPolicy ${policy}.`;
  const uncertain = (problem: string) =>
    `Authentication is off, and NetworkPolicy theirs ${problem}. Check who can connect.`;
  const open = 'Authentication is off: any client that can reach the members has full access.';
  const listed = 'the clients in spec.networkPolicy';
  const everyone = { networkPolicy: { clientsFrom: [{ namespaceSelector: {} }] } };
  const base = { ...other('None'), name: 'base' };
  const some = other('None', { Voters: 'Some' });
  check(
    (view) => accessRestricted({ view }).message,
    [
      [{ others: [base] }, only("the cluster's own pods", 'base')],
      [{ others: [base, other('SameNamespace')] }, only('selected pods in namespace apps', 'theirs')],
      [
        { others: [other('SameNamespace')], hasDeclared: true },
        only(`${listed} and selected pods in namespace apps`, 'theirs'),
      ],
      [{ others: [other('Outsiders')] }, uncertain('may admit clients from outside namespace apps')],
      [{ others: [other('Everyone')] }, `${open} NetworkPolicy theirs admits every client.`],
      [{ spec: everyone, hasDeclared: true }, `${open} NetworkPolicy db admits every client.`],
      [{ spec: everyone, hasDefault: true }, only('pods in namespace apps', 'db-default-access')],
      // A policy for only some members leaves no gap if another one selects all of them.
      [{ others: [some] }, uncertain('selects only some members')],
      [{ others: [base, some] }, only("the cluster's own pods", 'base')],
      [{ others: [some], hasDeclared: true }, only(listed, 'db')],
      [
        { others: [other('None', { Readers: 'Some' })], spec: { readReplicas: 2 } },
        uncertain('selects only some members'),
      ],
      [{ reports: null, hasDefault: true }, only('pods in namespace apps', 'db-default-access')],
    ],
  );
});

test('a RaftCluster that is about to start on existing volumes gets the default policy before its first pod', () => {
  const { observed } = viewIn({ reports: null });
  const withoutPods = observed.instances.map((instance) => ({ ...instance, pod: null }));
  const sets = { Voters: null, Readers: null };
  const chosen = (change: Partial<typeof observed>) => chooseDefaultAccess(viewOf({ ...observed, ...change }));
  assert.deepEqual(chosen({ sets, instances: withoutPods }), BOTH);
  assert.deepEqual(chosen({ sets, instances: [observed.instances[0]!, ...withoutPods.slice(1)] }), []);
  assert.deepEqual(chosen({ instances: withoutPods }), []);
});

test('a removed read replica counts until its pod is gone', () => {
  const reader = instanceOf(0, { set: 'Readers', name: 'db-read-0', report: null });
  const populated = (pod: PodView | null) =>
    listPopulatedSets(viewOf(settledOf({}, {}, { instances: [...ledInstances(), { ...reader, pod }] })));
  assert.deepEqual(populated(reader.pod), BOTH);
  assert.deepEqual(populated(null), ['Voters']);
});

test('without the permission to list NetworkPolicies, the operator creates none, and reports an open cluster', () => {
  const { observed } = viewIn({});
  const view = viewOf({ ...observed, access: { ...observed.access, policies: null } });
  const { defaultAccess, isolatingSelectors } = decide(view).desired;
  assert.deepEqual([defaultAccess, isolatingSelectors], [[], []]);
  assert.match(
    accessRestricted({ view }).message,
    /full access\. The operator lacks the permission to list NetworkPolicies\.$/,
  );
});
