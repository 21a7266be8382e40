/** Runs the tests' S3 server in a pod, so that the tests need no registry. It keeps its buckets in memory. */
import { readFile } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';
import path from 'node:path';
import { eventually } from './kubectl.ts';
import { isConditionTrue, type RaftClusterUnderTest } from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

const STORE = path.join(import.meta.dirname, '../../backup/destination/testing/s3-store.ts');
const PORT = 9000;

/** A store has one bucket and listens on loopback, so this routes each bucket to its own. */
const ROUTER = `
  import { request as forward } from 'node:http';
  const stores = new Map();
  createServer(async (request, response) => {
    const bucket = request.url.split(/[/?]/)[1];
    if (!stores.has(bucket)) stores.set(bucket, startS3Store());
    const { method, headers } = request;
    const forwarded = forward((await stores.get(bucket)).url + request.url, { method, headers, agent: false }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
    );
    request.pipe(forwarded.on('error', () => response.destroy()));
  }).listen(${PORT});`;

/** Returns the server's endpoint. */
export async function startS3Server({ kubectl, environment }: RaftClusterUnderTest): Promise<string> {
  const program = stripTypeScriptTypes(await readFile(STORE, 'utf8')) + ROUTER;
  const container = {
    image: environment.image,
    command: ['node', '--input-type=module', '-e', program],
    readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 1 },
  };
  // The API server refuses the pods of a new namespace until then.
  await eventually('the default ServiceAccount', 60_000, () => kubectl.get('serviceaccount', 'default'));
  await kubectl.apply(restrictedPod({ name: 's3' }, container, { terminationGracePeriodSeconds: 1 }));
  const pod = await eventually('the S3 server', 120_000, async () => {
    const found = await kubectl.get('pod', 's3');
    return found !== null && isConditionTrue(found, 'Ready') ? found : null;
  });
  return `http://${pod.status.podIP}:${PORT}`;
}
