/** Replays what Velero's file system backup and restore do to objects and volumes. */
import { eventually, type Kubectl, type KubeJson } from './kubectl.ts';

export type SavedObject = KubeJson & { readonly kind: string };

const RESTORE_CONTAINER = 'restore-wait';
const DONE_FILE = '/data/.restored';

/** The objects without the fields that Velero does not restore. */
export async function saveObjects(kubectl: Kubectl, kinds: string, selector = ''): Promise<readonly SavedObject[]> {
  const { items } = JSON.parse(await kubectl.run(['get', kinds, '-l', selector, '-o', 'json']));
  return items.map(({ metadata: { name, labels, annotations = {} }, status: _, spec, ...object }: SavedObject) => {
    const kept = Object.entries(annotations).filter(([key]) => !/^(pv|volume)\./.test(key));
    const clusterIP = spec?.clusterIP === 'None' ? 'None' : undefined;
    return {
      ...object,
      metadata: { name, labels, annotations: Object.fromEntries(kept) },
      spec: spec && { ...spec, volumeName: undefined, nodeName: undefined, clusterIPs: undefined, clusterIP },
    };
  });
}

/** Creates the objects that do not exist. A pod waits in an init container until `restoreFiles` fills its `/data`. */
export async function restoreObjects(kubectl: Kubectl, objects: readonly SavedObject[]): Promise<void> {
  const items = objects.map((object) => (object.kind === 'Pod' ? withRestoreContainer(object) : object));
  await kubectl
    .run(['create', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    .catch((error: Error) => {
      if (!error.message.split('\n').every((line) => /AlreadyExists|Warning:/.test(line))) throw error;
    });
}

function withRestoreContainer(pod: SavedObject): SavedObject {
  const { image, imagePullPolicy, securityContext, volumeMounts } = pod.spec.containers[0];
  const program = `const fs = require('node:fs');
    setInterval(() => fs.rm('${DONE_FILE}', (error) => error || process.exit()), 200);`;
  const command = ['node', '-e', program];
  const container = { name: RESTORE_CONTAINER, image, imagePullPolicy, securityContext, volumeMounts, command };
  return { ...pod, spec: { ...pod.spec, initContainers: [container] } };
}

/** The files below a directory of a pod, in the format of `restoreFiles`. They must not be changing. */
export function saveFiles(kubectl: Kubectl, pod: string, directory: string): Promise<string> {
  const program = `const fs = require('node:fs');
    process.chdir('${directory}');
    const pack = (file) => require('node:zlib').gzipSync(fs.readFileSync(file)).toString('base64');
    const files = fs.readdirSync('.', { recursive: true }).sort();
    console.log(JSON.stringify(files.map((file) => [file, fs.statSync(file).isFile() ? pack(file) : null])));`;
  return kubectl.run(['exec', pod, '--', 'node', '-e', program]);
}

export async function restoreFiles(kubectl: Kubectl, pod: string, files: string): Promise<void> {
  const initState = async () => (await kubectl.get('pod', pod))?.status.initContainerStatuses[0].state;
  await eventually(`the init container of ${pod}`, 180_000, async () => (await initState()).running);
  const program = `const fs = require('node:fs');
    process.chdir('/data');
    require('node:stream/consumers').json(process.stdin).then((files) => {
      for (const [file, packed] of files) {
        if (packed === null) fs.mkdirSync(file, { recursive: true });
        else fs.writeFileSync(file, require('node:zlib').gunzipSync(Buffer.from(packed, 'base64')));
      }
    });`;
  const exec = ['exec', pod, '-c', RESTORE_CONTAINER];
  await kubectl.run([...exec, '-i', '--', 'node', '-e', program], files);
  // The end of the container may kill this command.
  await kubectl.run([...exec, '--', 'node', '-e', `fs.writeFileSync('${DONE_FILE}', '')`]).catch(() => undefined);
  await eventually(`the init container of ${pod} to end`, 60_000, async () => (await initState()).terminated);
}
